/** Appends as 9pfuse sends them: without O_APPEND, at the length that the kernel believes. */
import assert from "node:assert/strict";
import { verbsOf } from "../../9p/client/dialects/verbs_of.ts";
import { O, type RemoteFile } from "../../9p/mod.ts";
import { World } from "./world.ts";

const bytes = (text: string) => new TextEncoder().encode(text);
const FULL_PIECE = "1234567\n".repeat(512);

Deno.test("appends through 9pfuse keep the lines of other programs", async (t) => {
  await using world = await World.start();
  const far = await world.client(world.far);
  const tree = await world.client(world.near, "9P2000");
  const openLog = async (path: string, text: string) => {
    await far.writeFile(path, text);
    const inode = await world.run(tree.walk(`/n/far${path}`));
    await world.run(inode.getattr());
    return { inode, here: await openClone(inode), there: await far.open(path, O.WRONLY | O.APPEND) };
  };
  const openClone = async (inode: RemoteFile, flags: number = O.WRONLY) => {
    const clone = await world.run(inode.clone());
    await world.run(clone.open(flags));
    return clone;
  };
  const create = async (folder: string, name: string) => {
    const file = await world.run(tree.walk(`/n/far${folder}`));
    await world.run(verbsOf(file.client).create(file.fid, name, { mode: 0o644 }, O.WRONLY));
    await world.run(file.getattr());
    return file;
  };

  const cases = {
    "a line": ["first\n", "here\n"],
    "the first line": ["", "here\n"],
    "a full buffer of lines": ["first\n", FULL_PIECE],
  };
  for (const [i, [name, [first, added]]] of Object.entries(cases).entries()) {
    await t.step(`${name}, while the cached length is out of date`, async () => {
      const { inode, here, there } = await openLog(`/mem/cached${i}`, first);
      await world.run(inode.getattr());
      await there.write(0, bytes("there\n"));
      await world.run(here.write(first.length, bytes(added)));
      assert.equal(await far.readText(`/mem/cached${i}`), `${first}there\n${added}`);
    });

    await t.step(`${name}, overtaken by a stat`, async () => {
      const { inode, here, there } = await openLog(`/mem/stat${i}`, first);
      await there.write(0, bytes("there\n"));
      await world.pass(100);
      await world.run(inode.getattr());
      await world.run(here.write(first.length, bytes(added)));
      assert.equal(await far.readText(`/mem/stat${i}`), `${first}there\n${added}`);
    });
  }

  await t.step("the write of a descriptor that can also read fails instead of moving", async () => {
    for (const [i, first] of ["job0\n", ""].entries()) {
      // The node's cache has learnt of the other line, or has not yet.
      for (const ms of [100, 0]) {
        const path = `/mem/both${i}.${ms}`;
        const { inode, there } = await openLog(path, first);
        const both = await openClone(inode, O.RDWR);
        await world.run(inode.getattr());
        await there.write(0, bytes("todo\n"));
        if (ms > 0) await world.pass(ms);
        await assert.rejects(world.run(both.write(first.length, bytes("done\n"))), { code: "ESTALE" });
        assert.equal(await far.readText(path), `${first}todo\n`);
      }
    }
  });

  await t.step("later lines of the file's creator", async () => {
    const here = await create("/mem", "new");
    await world.run(here.write(0, bytes("one\n")));
    await world.run(here.getattr());
    await (await far.open("/mem/new", O.WRONLY | O.APPEND)).write(0, bytes("there\n"));
    await world.run(here.write(4, bytes("two\n")));
    await world.run(here.close());
    assert.equal(await far.readText("/mem/new"), "one\nthere\ntwo\n");
  });

  await t.step("a line at the start of a file that has been filled meanwhile is no append", async () => {
    const { inode, there } = await openLog("/mem/filled", "");
    await there.write(0, bytes("old\nold\n"));
    await world.pass(100);
    await world.run(inode.getattr());
    await world.run((await openClone(inode)).write(0, bytes("new\n")));
    assert.equal(await far.readText("/mem/filled"), "new\nold\n");
  });

  await t.step("a program can overwrite the line that it has added", async () => {
    const { inode, here } = await openLog("/mem/own", "first\n");
    await world.run(here.write(6, bytes("old\n")));
    await world.run(inode.getattr());
    await world.run(here.write(6, bytes("new\n")));
    assert.equal(await far.readText("/mem/own"), "first\nnew\n");
  });
});
