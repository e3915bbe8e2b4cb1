import assert from "node:assert/strict";
import { Disk } from "./disk.ts";

Deno.test("Disk.checkGone: a name is not gone only because a listing lacks it", () => {
  using stack = new DisposableStack();
  const root = stack.adopt(Deno.makeTempDirSync(), (path) => Deno.removeSync(path, { recursive: true }));
  Deno.writeTextFileSync(`${root}/a`, "");
  using disk = new Disk(root);
  assert.throws(() => disk.checkGone("a", new Set(["b"])), /does not list it/);
  disk.checkGone("a", new Set(["A"]));
  disk.checkGone("b", new Set());
});
