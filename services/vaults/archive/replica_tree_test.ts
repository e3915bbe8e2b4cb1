import assert from "node:assert/strict";
import { volume } from "../../../servers/volume/mod.ts";
import { call, mkdir, now } from "../../../servers/volume/testing/fixture.ts";
import { VolumeStore } from "../../../state/volume/mod.ts";
import { ReplicaTree } from "./replica_tree.ts";

Deno.test("ReplicaTree finds the path of a folder that is too deep for recursion", async () => {
  await using stack = new AsyncDisposableStack();
  const home = await Deno.makeTempDir({ prefix: "lux9-deep-" });
  stack.defer(() => Deno.remove(home, { recursive: true }));
  const store = await VolumeStore.open(home, { onTrouble: assert.ifError });
  stack.defer(() => store.close());
  const server = volume(store);
  const depth = 2048;
  let folder = now(server.attach("", call));
  for (let i = 0; i < depth; i++) folder = mkdir(server, folder, "d");
  await store.lag();
  using tree = new ReplicaTree(home);
  assert.deepEqual(tree.pathsOf(folder.inode.ino, tree.seq, new Map()), ["/d".repeat(depth)]);
});
