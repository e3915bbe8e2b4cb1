import assert from "node:assert/strict";
import { served } from "../../9p/client/testing/served.ts";
import { remoteSide, S, Tree } from "../../9p/mod.ts";
import { mem } from "../../servers/mem/mod.ts";
import { mergeInto } from "./merge_volumes.ts";

const bytes = (text: string) => new TextEncoder().encode(text);

Deno.test("mergeInto: adds what is missing, leaves what is equal, and puts beside what differs", async () => {
  await using there = await served(mem());
  await using tree = await Tree.dial(there.address);
  const write = async (files: Record<string, string>) => {
    for (const [path, text] of Object.entries(files)) await tree.writeFile(path, bytes(text));
  };
  for (const folder of ["/old", "/old/sub", "/old/new", "/shared", "/shared/sub"]) await tree.mkdir(folder);
  await write({
    "/old/same": "1",
    "/old/own": "2",
    "/old/sub/both": "mine",
    "/old/new/file": "3",
    "/old/x": "long",
  });
  await write({
    "/shared/same": "1",
    "/shared/sub/both": "ours",
    "/shared/sub/both.before": "!",
    "/shared/x": "l",
  });
  await tree.symlink("same", "/old/link");
  await tree.symlink("same", "/shared/link");
  const side = remoteSide(tree);
  const merge = () => mergeInto({ side, path: "/old" }, { side, path: "/shared" }, "before");
  const { added, beside } = await merge();
  assert.deepEqual([...beside].sort(), ["/shared/sub/both.before-2", "/shared/x.before"]);
  assert.equal(added, 4);
  const text = async (path: string) => new TextDecoder().decode(await tree.readFile(path));
  assert.equal(await text("/shared/sub/both"), "ours");
  assert.equal(await text("/shared/sub/both.before-2"), "mine");
  assert.equal(await text("/shared/new/file"), "3");
  assert.equal(await text("/shared/own"), "2");
  // Once more, as after an interruption, adds nothing.
  assert.equal((await merge()).added, 0);
});

Deno.test("mergeInto: ^C leaves no incomplete file under the name of the whole one", async () => {
  await using there = await served(mem());
  await using tree = await Tree.dial(there.address);
  for (const folder of ["/own", "/shared"]) await tree.mkdir(folder);
  await tree.writeFile("/own/large", new Uint8Array(4_000_000).fill(1));
  const side = remoteSide(tree);
  // A real signal would end the test runner.
  const { addSignalListener } = Deno;
  let interrupt = () => {};
  Deno.addSignalListener = (_signal, listener) => interrupt = listener;
  using stack = new DisposableStack();
  stack.defer(() => Deno.addSignalListener = addSignalListener);
  const source: typeof side.source = async (...given) => {
    const opened = await side.source(...given);
    const read = opened.read.bind(opened);
    opened.read = (...given) => {
      interrupt();
      return read(...given);
    };
    return opened;
  };
  const from = { side: { ...side, source }, path: "/own" };
  await assert.rejects(mergeInto(from, { side, path: "/shared" }, "before"), /Stopped/);
  assert.deepEqual(await Array.fromAsync(tree.list("/shared")), []);
});

/** Merges `own` into `shared`, twice, and returns the files that the shared folder gained. */
async function gained(own: Record<string, string>, shared: Record<string, string>) {
  await using there = await served(mem());
  await using tree = await Tree.dial(there.address);
  const folders = new Set<string>();
  for (const [root, files] of Object.entries({ own, shared })) {
    for (const [name, text] of Object.entries(files)) {
      let folder = "";
      for (const part of [root, ...name.split("/").slice(0, -1)]) {
        if (!folders.has(folder += `/${part}`)) await tree.mkdir(folder);
        folders.add(folder);
      }
      await tree.writeFile(`/${root}/${name}`, bytes(text));
    }
  }
  const side = remoteSide(tree);
  const merge = () => mergeInto({ side, path: "/own" }, { side, path: "/shared" }, "before");
  await merge();
  assert.equal((await merge()).added, 0);
  const found: Record<string, string> = {};
  async function collect(folder: string): Promise<void> {
    for await (const { name } of tree.list(`/shared/${folder}`)) {
      const path = folder + name;
      if (((await side.stat(`/shared/${path}`, false))!.mode & S.IFMT) === S.IFDIR) await collect(`${path}/`);
      else found[path] = new TextDecoder().decode(await tree.readFile(`/shared/${path}`));
      if (found[path] === shared[path]) delete found[path];
    }
  }
  await collect("");
  return found;
}

Deno.test("mergeInto: an SQLite log or journal stays with its own database", async () => {
  const mine = "SQLite format 3\0mine";
  const ours = "SQLite format 3\0ours";
  for (const log of ["-wal", "-journal"]) {
    const own = { db: mine, [`db${log}`]: "commit", "db-shm": "index" };
    const beside = { "db.before": mine, [`db.before${log}`]: "commit" };
    assert.deepEqual(await gained(own, { db: ours }), beside);
    assert.deepEqual(await gained(own, { db: mine }), beside);
    assert.deepEqual(await gained(own, { db: mine, [`db${log}`]: "other" }), beside);
    assert.deepEqual(await gained(own, { db: mine, [`db${log}`]: "commit" }), {});
    assert.deepEqual(await gained(own, { x: "" }), { db: mine, [`db${log}`]: "commit" });
  }
  assert.deepEqual(await gained({ db: mine, "db-wal": "" }, { db: mine }), {});
  assert.deepEqual(await gained({ trip: "a", "trip-journal": "b" }, { trip: "a" }), { "trip-journal": "b" });
});

Deno.test("mergeInto: a shared git repository keeps its branches and its state", async () => {
  const packed = "# pack-refs\nnew refs/heads/main\nnew refs/heads/fix/one\n";
  const shared = { "HEAD": "main", "objects/new": "", "refs/heads/other": "", "packed-refs": packed };
  const own = {
    "HEAD": "main",
    "MERGE_HEAD": "old",
    "rebase-merge/onto": "old",
    "objects/old": "commit",
    "refs/heads/main": "old",
    "refs/heads/fix/one": "old",
    "refs/heads/mine": "old",
  };
  assert.deepEqual(await gained(own, shared), {
    "MERGE_HEAD.before": "old",
    "rebase-merge.before/onto": "old",
    "objects/old": "commit",
    "refs/heads/main.before": "old",
    "refs/heads/fix.before/one": "old",
    "refs/heads/mine": "old",
  });
  assert.deepEqual(await gained({ ...shared, "refs/heads/main": "new\n" }, shared), {});
});

Deno.test("mergeInto: a file gets its name only when it is whole, so a kill leaves none in part", async () => {
  await using there = await served(mem());
  await using tree = await Tree.dial(there.address);
  for (const folder of ["/own", "/own/new", "/shared"]) await tree.mkdir(folder);
  await tree.writeFile("/own/new/file", "whole");
  const side = remoteSide(tree);
  const killed = Promise.withResolvers<void>();
  const hang = Promise.withResolvers<null>();
  const source = () =>
    Promise.resolve({
      read: () => (killed.resolve(), hang.promise),
      [Symbol.asyncDispose]: () => Promise.resolve(),
    });
  await using doomed = await Tree.dial(there.address);
  const first = mergeInto(
    { side: { ...side, source }, path: "/own" },
    { side: remoteSide(doomed), path: "/shared" },
    "before",
  );
  await killed.promise;
  await doomed[Symbol.asyncDispose]();
  hang.resolve(null);
  await assert.rejects(first);

  await mergeInto({ side, path: "/own" }, { side, path: "/shared" }, "before");
  assert.deepEqual(await Array.fromAsync(tree.list("/shared/new"), ({ name }) => name), ["file"]);
  assert.equal(await tree.readText("/shared/new/file"), "whole");
});
