import assert from "node:assert/strict";
import { plainAttr, S } from "../../9p/mod.ts";
import { computedAttr, computedPath, computedQid, UNKNOWN } from "../../servers/computed/computed.ts";
import { isMadeUp } from "./kernel_cache.ts";
import { isSameFile } from "./inodes.ts";

Deno.test("isMadeUp knows a computed file before and after its run, which stays the same file", () => {
  const recipe = plainAttr({ type: 0, version: 1, path: 2 ** 52 + 7 }, S.IFREG | 0o444, "me", "us");
  const [before, after] = [UNKNOWN, { size: 5, version: 9, mtimeSec: 1000 }].map((stat) =>
    computedAttr(computedQid(computedPath(recipe.qid.path, "output"), stat), recipe, stat)
  );
  assert.deepEqual([recipe, before, after].map(isMadeUp), [false, true, true]);
  assert.ok(isSameFile(before, after));
});
