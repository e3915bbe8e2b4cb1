import assert from "node:assert/strict";
import { O, type RemoteFile } from "../../9p/mod.ts";
import { World } from "./world.ts";

const LOCK = { type: "write", start: 0, length: 0, procId: 1, clientId: "c" } as const;
const BYTE = Uint8Array.of(120);

Deno.test("a lock returns with its connection, unless the file was changed in between", async () => {
  await using world = await World.start();
  const far = await world.client(world.far);
  const tree = await world.client(world.near);
  await far.writeFile("/host/db", "100");
  const there = await far.open("/host/db", O.RDWR);
  const here = await world.run(tree.open("/n/far/host/db", O.RDWR));
  assert(await world.run(here.lock(LOCK)));
  await world.run(here.write(3, BYTE));
  await world.pass(100);

  world.cut();
  await world.reconnected(tree);
  await world.pass(500);
  assert.equal(await there.lock(LOCK), false);
  await world.run(here.write(4, BYTE));
  await world.pass(100);

  world.cut();
  await there.write(5, BYTE);
  await world.reconnected(tree);
  await assert.rejects(world.run(here.write(0, BYTE)), { code: "EIO" });
  assert.equal(await far.readText("/host/db"), "100xxx");

  // The link breaks before this node has learnt how its own write left the file.
  const again = await world.run(tree.open("/n/far/host/db", O.RDWR));
  assert(await world.run(again.lock(LOCK)));
  await world.run(again.write(6, BYTE));
  world.cut();
  await there.write(7, BYTE);
  await world.reconnected(tree);
  await assert.rejects(world.run(again.write(0, BYTE)), { code: "EIO" });
});

Deno.test("9pfuse cannot write into a replaced file, and mounts hear of a replaced directory", async () => {
  await using world = await World.start();
  const far = await world.client(world.far);
  const tree = await world.client(world.near, "9P2000");
  await far.mkdir("/mem/d");
  await far.writeFile("/mem/d/f", "old");
  const known = await world.run(tree.walk("/n/far/mem/d/f"));
  await far.rename("/mem/d/f", "/mem/d/f~");
  await far.writeFile("/mem/d/f", "new");
  await world.pass(100);
  await assert.rejects(world.run(known.open(O.WRONLY)));

  const { qid } = await world.run(tree.stat("/n/far/mem/d"));
  world.doubted.length = 0;
  await far.rename("/mem/d", "/mem/backup");
  await world.pass(50);
  assert(world.doubted.includes(qid.path));
});

for (const [top, grantsLeases] of [["mem", true], ["host", true], ["mem", false]] as const) {
  const server = grantsLeases ? top : "an older node";
  Deno.test(`a kernel that remembers a directory's old name cannot change its files (${server})`, async () => {
    await using world = await World.start({ grantsLeases });
    const far = await world.client(world.far);
    const tree = await world.client(world.near);
    await far.mkdir(`/${top}/d`);
    const changes = {
      remove: (_: RemoteFile, file: RemoteFile) => file.remove(),
      overwrite: (_: RemoteFile, file: RemoteFile) => file.open(O.WRONLY | O.TRUNC),
      truncate: (_: RemoteFile, file: RemoteFile) => file.setattr({ size: 0 }),
      readToMove: (_: RemoteFile, file: RemoteFile) => file.open(O.RDONLY),
      lookForNewName: (dir: RemoteFile) => dir.walk(["new"]),
      listToRemove: (dir: RemoteFile) => dir.open(O.RDONLY),
    };
    for (const [name, change] of Object.entries(changes)) {
      await far.writeFile(`/${top}/d/f`, "keep");
      const dir = await world.run(tree.walk(`/n/far/${top}/d`));
      const file = await world.run(tree.walk(`/n/far/${top}/d/f`));
      const workingFile = await world.run(tree.walk(`/n/far/${top}/d/f`));
      await world.run(tree.readText(`/n/far/${top}/d/f`));
      await world.pass(600);
      await far.rename(`/${top}/d`, `/${top}/${name}`);
      await far.mkdir(`/${top}/d`);
      await assert.rejects(world.run<unknown>(change(dir, file)), { code: "ESTALE" }, name);
      assert.equal(await far.readText(`/${top}/${name}/f`), "keep");

      // By now the kernel has forgotten the name, so only a program that works in the directory still uses it.
      await world.pass(2000);
      if (top === "mem") await world.run(workingFile.setattr({ size: 0 }));
    }
  });
}

Deno.test("9pfuse reads the file that has the path now, and learns its length", async () => {
  await using world = await World.start();
  const far = await world.client(world.far);
  const tree = await world.client(world.near, "9P2000");
  await far.mkdir("/mem/d");
  for (const moved of ["/mem/d/f", "/mem/d"]) {
    await far.writeFile("/mem/d/f", "old");
    const inode = await world.run(tree.walk("/n/far/mem/d/f"));
    const reader = await world.run(inode.clone());
    await world.pass(600);
    await far.rename(moved, `${moved}.bak`);
    if (moved === "/mem/d") await far.mkdir(moved);
    await far.writeFile("/mem/d/f", "newer");
    await world.run(reader.open(O.RDONLY));
    assert.equal(new TextDecoder().decode(await world.run(reader.readBytes(0, 9))), "newer", moved);
    assert.equal((await world.run(inode.getattr())).size, 5, moved);
  }
});

Deno.test("after a log is rotated, changes by its remembered name are refused", async () => {
  await using world = await World.start();
  const far = await world.client(world.far);
  const ninepfuse = await world.client(world.near, "9P2000");
  const linux = await world.client(world.near);
  const dir = await world.run(linux.walk("/n/far/mem"));
  const changes = [
    ["append", ninepfuse, (file: RemoteFile) => file.open(O.WRONLY)],
    ["chmod", linux, (file: RemoteFile) => file.setattr({ mode: 0o600 })],
    ["link", linux, (file: RemoteFile) => dir.link(file, "copy")],
  ] as const;
  for (const [name, tree, change] of changes) {
    await far.writeFile(`/mem/${name}`, "old");
    const file = await world.run(tree.walk(`/n/far/mem/${name}`));
    await world.pass(300);
    await far.rename(`/mem/${name}`, `/mem/${name}.1`);
    await far.writeFile(`/mem/${name}`, "newer and longer");
    await assert.rejects(world.run<unknown>(change(file)), { code: "ESTALE" }, name);
    await world.pass(3000);
  }
});

Deno.test("the fid of a directory never lists the one that has replaced it", async () => {
  await using world = await World.start();
  const far = await world.client(world.far);
  const tree = await world.client(world.near);
  await far.mkdir("/mem/d");
  await world.run(tree.stat("/n/far/mem/d"));
  await far.rename("/mem/d", "/mem/old");
  await far.mkdir("/mem/d");
  const dir = await world.run(tree.walk("/n/far/mem/d"));
  await assert.rejects(world.run(dir.open(O.RDONLY)), { code: "ESTALE" });
});

Deno.test("mounts hear of a changed file as soon as the node does", async () => {
  await using world = await World.start();
  const far = await world.client(world.far);
  const tree = await world.client(world.near);
  await far.writeFile("/mem/f", "old");
  const { qid } = await world.run(tree.stat("/n/far/mem/f"));
  await world.pass(100);
  world.doubted.length = 0;
  await far.writeFile("/mem/f", "newer");
  await world.pass(100);
  assert(world.doubted.includes(qid.path));
});
