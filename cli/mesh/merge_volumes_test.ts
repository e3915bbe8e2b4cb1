import assert from "node:assert/strict";
import { served } from "../../9p/client/_served.ts";
import { remoteSide, Tree } from "../../9p/mod.ts";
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
