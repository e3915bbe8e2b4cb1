import assert from "node:assert/strict";
import { served } from "../../9p/client/testing/served.ts";
import { listTree } from "../../9p/client/copy/listed.ts";
import { Client, move, O, remoteSide, Tree } from "../../9p/mod.ts";
import { Slots } from "../../lib/async/slots.ts";
import { Exportfs } from "./testing/exportfs.ts";
import { remote } from "./mod.ts";

async function imported(plan9: Exportfs, act: (tree: Tree) => Promise<void>): Promise<void> {
  await using through = remote(await Client.start(plan9.wire));
  await using front = await served(through.server);
  await using tree = await Tree.dial(front.address);
  await act(tree);
}

Deno.test("an import of exportfs lists each name once, however long, and again on the same fid", async () => {
  const names = ["a", "m".repeat(200), ...Array.from({ length: 300 }, (_, i) => `file-${i}`)];
  const plan9 = new Exportfs({});
  for (const name of [...names, "a"]) plan9.add(name, "");
  await imported(plan9, async (tree) => {
    await using dir = await tree.open("/");
    for (let round = 0; round < 2; round++) {
      assert.deepEqual((await Array.fromAsync(dir.list())).map(({ name }) => name), names);
    }
  });
});

Deno.test("a copy does not take a server that is mounted below exportfs for a loop", async () => {
  const plan9 = new Exportfs({});
  plan9.add("file", "", plan9.add("inner", undefined, plan9.add("outer")));
  await imported(plan9, async (tree) => {
    const listed = await listTree(remoteSide(tree), "/", 0, { slots: new Slots(1), onListed() {} });
    assert.deepEqual(listed.get("/outer/inner"), { names: ["file"] });
  });
});

Deno.test("an import of exportfs makes a file of any name, and never empties an existing one", async () => {
  const plan9 = new Exportfs({ kept: "precious" });
  await imported(plan9, async (tree) => {
    await assert.rejects(tree.mkdir("/kept"), { code: "EEXIST" });
    await assert.rejects(tree.create("/kept", 0o666, O.WRONLY), { code: "EEXIST" });
    await assert.rejects(tree.stat("/ann's permission"), { code: "ENOENT" });
    await using _made = await tree.create("/ann's permission", 0o666, O.WRONLY);
  });
  assert.deepEqual(plan9.texts, { kept: "precious", "ann's permission": "" });
});

Deno.test("a rename in exportfs replaces a file, but not a directory", async () => {
  const plan9 = new Exportfs({ draft: "new", final: "old" });
  plan9.add("dir");
  await imported(plan9, async (tree) => {
    await assert.rejects(tree.rename("/draft", "/dir"), { code: "EEXIST" });
    await tree.rename("/draft", "/final");
  });
  assert.deepEqual(plan9.texts, { final: "new", dir: "" });
});

Deno.test("a rename in exportfs that fails or must not replace loses neither file", async () => {
  for (const failing of [[], [1], [2], [2, 3]]) {
    const plan9 = new Exportfs({ draft: "new", final: "old" });
    plan9.failingRenames = failing;
    await using client = await Client.start(plan9.wire);
    const { root } = await Tree.attach(client);
    const noReplace = failing.length === 0;
    const error = await move(await root.walk(["draft"]), root, "final", undefined, noReplace).catch(String);
    assert.ok(error);
    const dentry = failing.length === 2 ? /old contents are in (\S+)/.exec(error)![1] : "final";
    assert.deepEqual(plan9.texts, { draft: "new", [dentry]: "old" });
  }
});
