import assert from "node:assert/strict";
import type { ScrubProgress } from "../head/mod.ts";
import { afterStep, isScrubDue, MONTH_MS } from "./scrub_rules.ts";

const HOUR_MS = 3_600_000;
const GB = 1e9;

/** Reads a vault in steps of a GB, in each hour in which the node is awake. Returns the GB of each month. */
function simulate(vaultGb: number, isRemote: boolean, isAwake: (nowMs: number) => boolean): number[] {
  const months = [0, 0, 0, 0];
  let progress: ScrubProgress = { dueMs: 0 };
  for (let nowMs = 0; nowMs < months.length * MONTH_MS; nowMs += HOUR_MS) {
    while (isAwake(nowMs) && isScrubDue(progress, nowMs)) {
      const read = Number(progress.pass?.after ?? 0) + 1;
      const after = read < vaultGb ? String(read) : undefined;
      progress = afterStep(progress, { beganMs: nowMs, bytes: GB, after, isRemote });
      months[Math.floor(nowMs / MONTH_MS)]++;
    }
  }
  return months;
}

Deno.test("a disk is read once a month, and a remote vault within its budget", () => {
  assert.deepEqual(simulate(100, false, () => true), [100, 100, 100, 100]);
  assert.deepEqual(simulate(100, true, () => true), [10, 10, 10, 10]);
  assert.deepEqual(simulate(3, true, () => true), [3, 3, 3, 3]);
});

Deno.test("a node that has slept catches up, by at most a month's budget", () => {
  const isAwake = (nowMs: number) => nowMs >= 3 * MONTH_MS;
  assert.deepEqual(simulate(100, false, isAwake), [0, 0, 0, 100]);
  assert.deepEqual(simulate(100, true, isAwake), [0, 0, 0, 20]);
});

Deno.test("a clock that was ahead does not put the next pass off", () => {
  assert.equal(isScrubDue({ dueMs: 100 * MONTH_MS }, MONTH_MS), true);
});
