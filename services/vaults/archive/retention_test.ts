import assert from "node:assert/strict";
import type { ArchiveClock, Point } from "../head/mod.ts";
import { advanceClock, DAY_SEC } from "./clock.ts";
import { expiredPoints } from "./retention.ts";

/** The archive's age in days after updates on these days, each by the writer "a" unless it names another. */
function ageAfter(...updates: (number | [string, number])[]): number {
  let clock: ArchiveClock = { ageSec: 0, writers: [] };
  for (const update of updates) {
    const [key, day] = typeof update === "number" ? ["a", update] : update;
    clock = advanceClock(clock, key, day * DAY_SEC);
  }
  return clock.ageSec / DAY_SEC;
}

Deno.test("the archive's clock counts days of use and regular pauses, and no jump", () => {
  assert.equal(ageAfter(100, 101, 102), 2);
  assert.equal(ageAfter(100, 101, 4000, 4001), 2);
  assert.equal(ageAfter(100, 500, 4000), 0);
  // A board without a battery starts in 1970 every time.
  assert.equal(ageAfter(100, 0, 100, 0, 100, 0, 100, 0, 100), 0);
  assert.equal(ageAfter(100, 99, 100, 99, 100), 0);
  assert.equal(ageAfter(100, ["b", 900], 101, ["b", 901], 102, ["b", 902]), 2);
  assert.equal(ageAfter(0, 7, 14, 21, 28), 14);
  assert.equal(ageAfter(0, 7, 14, 21, 4000), 7);
});

Deno.test("a point ages from its replacement, and each node keeps its last of a day", () => {
  const points = ([[0.1, "desk"], [0.2, "laptop"], [0.3, "desk"], [1, "desk"], [400, "desk"]] as const)
    .map(([day, node], number): Point => ({
      number,
      node,
      id: "",
      files: 0,
      bytes: 0,
      timeMs: day * DAY_SEC * 1000,
      ageSec: day * DAY_SEC,
    }));
  const expiredOn = (day: number, count: number) =>
    [...expiredPoints(points.slice(0, count), { everything: 2, hourly: 14, daily: 180 }, day * DAY_SEC)]
      .sort();
  assert.deepEqual(expiredOn(14, 4), []);
  assert.deepEqual(expiredOn(20, 4), [0]);
  assert.deepEqual(expiredOn(401, 5), [0, 1, 2]);
  assert.deepEqual(expiredOn(9000, 5), [0, 1, 2, 3]);
});
