import assert from "node:assert/strict";
import type { Log } from "../../log/mod.ts";
import type { IndexReader } from "../../store/mod.ts";
import { IndexProgress } from "./index_progress.ts";

function waits(operations: number, isFollowed: boolean, memoryBytes = 8e9): boolean {
  const progress = new IndexProgress({
    log: { last: operations, bytes: 0 } as Log,
    index: () => ({ applied: 0 }) as IndexReader,
    flush: () => Promise.resolve(),
    behindMax: undefined,
    isFollowed: () => isFollowed,
    memoryBytes: () => memoryBytes,
    onError: assert.fail,
  });
  return progress.behind() !== undefined;
}

Deno.test("the log runs further ahead of the index only without peers, and with enough memory", () => {
  assert.deepEqual([waits(50_000, true), waits(50_001, true)], [false, true]);
  assert.deepEqual([waits(200_000, false), waits(200_001, false)], [false, true]);
  assert.equal(waits(50_001, false, 1e9), true);
});
