import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { randomBytes } from "node:crypto";
import { O, type Tree, type U64 } from "../../9p/mod.ts";
import { World } from "./world.ts";

const range = (length: number) => Array.from({ length }, (_, i) => i);
const SMALL = randomBytes(4000);
const LARGE = randomBytes(10_000_000);

/** Reads as 9pfuse does: 4 KiB at a time, each after the last. */
async function cat(tree: Tree, path: string) {
  await tree.stat(path);
  await using file = await tree.open(path);
  const pieces = [];
  for (let at = 0; pieces.at(-1)?.length !== 0; at += pieces.at(-1)!.length) {
    pieces.push(await file.readBytes(at, 4096));
  }
  return Buffer.concat(pieces);
}

async function statAll(tree: Tree, top: string) {
  for (const i of range(100)) assert.equal((await tree.stat(`${top}/git/d${i % 10}/f${i}`)).size, 4000);
}

for (const [store, dialect] of [["host", "9P2000"], ["mem", "9P2000.L"]] as const) {
  Deno.test(`everyday work on another node's ${store} folder takes few round trips in ${dialect}`, async () => {
    await using world = await World.start();
    const far = await world.client(world.far);
    for (
      const [job, folders, files] of [
        ["ls", 10, 200],
        ["cat", 1, 20],
        ["git", 10, 100],
        ["tar", 0, 0],
      ] as const
    ) {
      await far.mkdir(`/${store}/${job}`);
      for (const i of range(folders)) await far.mkdir(`/${store}/${job}/d${i}`);
      for (const i of range(files)) await far.writeFile(`/${store}/${job}/d${i % folders}/f${i}`, SMALL);
    }
    await far.writeFile(`/${store}/large`, LARGE);
    const tree = await world.client(world.near, dialect);
    const top = `/n/far/${store}`;
    await world.run(tree.stat(top));
    async function check(job: string, max: number, work: () => Promise<unknown>) {
      const trips = await world.roundTrips(work);
      console.log(job, trips);
      assert(trips <= max, `${job} took ${trips} round trips, more than ${max}`);
    }

    await check("ls -lR of 200 files in 10 folders", 18, async () => {
      let bytes = 0;
      for await (const dir of tree.list(`${top}/ls`)) {
        for await (const { name } of tree.list(`${top}/ls/${dir.name}`)) {
          bytes += (await tree.stat(`${top}/ls/${dir.name}/${name}`)).size;
        }
      }
      assert.equal(bytes, 200 * 4000);
    });
    await check("cat of 20 files", 25, async () => {
      for (const i of range(20)) assert(SMALL.equals(await cat(tree, `${top}/cat/d0/f${i}`)));
    });
    await check("the stat of 100 files with which git status begins", 12, () => statAll(tree, top));
    await world.pass(5000);
    await check("the same after a pause", 1, () => statAll(tree, top));
    await check("looking for 10 missing files", 10, async () => {
      await using dir = await tree.walk(`${top}/git`);
      for (const _ of range(10)) await assert.rejects(dir.walk([".gitignore"]), { code: "ENOENT" });
    });
    await check("tar -x of 30 files", 125, async () => {
      for (const i of range(30)) {
        const file = await tree.walk(`${top}/tar`);
        // In 9P2000, `create` looks for the name by itself.
        if (dialect !== "9P2000") await assert.rejects(file.walk([`f${i}`]), { code: "ENOENT" });
        await file.create(`f${i}`, { mode: 0o644 }, O.WRONLY);
        await file.write(0, SMALL);
        await file.setattr({ mtime: { sec: 1000, nsec: 0 } });
        const { size, mtimeSec } = await tree.stat(`${top}/tar/f${i}`);
        assert.deepEqual({ size, mtimeSec }, { size: 4000, mtimeSec: 1000 });
        file.letGo();
      }
    });
    await check("removing them by their paths", 60, async () => {
      for (const i of range(30)) await tree.remove(`${top}/tar/f${i}`);
    });
    const { bytes } = world;
    await check("reading 10 MB", 75, async () => assert(LARGE.equals(await cat(tree, `${top}/large`))));
    assert(world.bytes - bytes < 1.01 * LARGE.length, "no byte is fetched twice");
  });
}

Deno.test("no round trip asks for what the last one has brought", async (t) => {
  await using world = await World.start();
  const far = await world.client(world.far);
  const tree = await world.client(world.near);

  await t.step("an empty folder is listed by its open", async () => {
    await far.mkdir("/mem/empty");
    const dir = await world.run(tree.walk("/n/far/mem/empty"));
    const trips = await world.roundTrips(async () => {
      await dir.open(O.RDONLY);
      const read = (offset: U64) => tree.client.rpc("Treaddir", { fid: dir.fid, offset, count: 4096 });
      const { data } = await read(0);
      // The last entry is `..`, whose cookie is followed by a type and a name.
      const behindDots = Number(Buffer.from(data).readBigUInt64LE(data.length - 13));
      assert.equal((await read(behindDots)).data.length, 0);
    });
    assert.equal(trips, 1);
  });

  await t.step("an fsync brings the attributes", async () => {
    const file = await world.run(tree.create("/n/far/mem/synced", 0o644, O.WRONLY));
    await world.run(file.write(0, SMALL));
    assert.equal(await world.roundTrips(() => file.fsync().then(() => file.getattr())), 1);
  });

  await t.step("a walk brings the attributes of a file without a lease, for one stat at once", async () => {
    await Deno.writeTextFile(`${world.folder}/host/linked`, "old");
    await Deno.link(`${world.folder}/host/linked`, `${world.folder}/elsewhere`);
    const dir = await world.run(tree.walk("/n/far/host"));
    const file = await world.run(dir.walk(["linked"]));
    assert.equal(await world.roundTrips(() => file.getattr()), 0);
    await Deno.writeTextFile(`${world.folder}/elsewhere`, "newer");
    assert.equal((await world.run(file.getattr())).size, 5);

    await world.run(dir.walk(["linked"]));
    await Deno.writeTextFile(`${world.folder}/elsewhere`, "the newest");
    await world.pass(25);
    assert.equal((await world.run(file.getattr())).size, 10);
  });
});
