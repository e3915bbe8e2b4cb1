import assert from "node:assert/strict";
import { awaitStage, copyGap, type FolderFacts, folderGap, STALL_MS, summarize } from "./mod.ts";

Deno.test("awaitStage waits while a stage moves, and only for the changes that it had", async () => {
  async function outcome(at: (ms: number) => Awaited<ReturnType<Parameters<typeof awaitStage>[0]>>) {
    let ms = 0;
    const clock = { nowMs: () => ms, sleep: (more: number) => Promise.resolve(void (ms += more)) };
    return [await awaitStage(() => Promise.resolve(at(ms)), clock), Math.round(ms / STALL_MS)];
  }
  const long = 5 * STALL_MS;
  assert.deepEqual(await outcome((ms) => ({ taken: long + 2 * ms, passed: ms })), [true, 5], "fed for ever");
  assert.deepEqual(
    await outcome((ms) => ({ taken: 1, passed: Number(ms > long), steps: ms })),
    [true, 5],
    "one large file",
  );
  assert.deepEqual(await outcome((ms) => ({ taken: 1 + ms, passed: 0, steps: Math.min(ms, long) })), [
    false,
    6,
  ]);
  assert.deepEqual(await outcome(() => undefined), [false, 1]);
  assert.deepEqual(await outcome(() => "gone"), [false, 0]);
});

Deno.test("skipped names make no gap, and hide no change that waits", () => {
  const skips: FolderFacts = { folder: "/private", state: "incomplete", failures: 0, nowMs: 5, copiedMs: 5 };
  assert.equal(folderGap(skips), undefined);
  assert.equal(folderGap({ ...skips, copiedMs: 4 })?.state, "behind");
  assert.equal(folderGap({ ...skips, failures: 1 })?.state, "incomplete");
  assert.equal(folderGap({ ...skips, failures: undefined })?.state, "incomplete", "an older node");
  assert.deepEqual(summarize([{ ...skips, state: "missing", direction: "receive-only" }]), {
    count: 1,
    gaps: ["missing"],
    sendingGaps: [],
  });
});

Deno.test("a copy counts only if it is known to be whole, and is not stale", () => {
  const DAY_MS = 86_400_000;
  assert.equal(copyGap({ contents: "whole", behindMs: DAY_MS }), undefined);
  assert.equal(copyGap({ contents: "whole", behindMs: 8 * DAY_MS })?.state, "missing");
  assert.equal(copyGap({ contents: undefined })?.state, "unknown");
});
