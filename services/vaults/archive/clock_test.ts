import assert from "node:assert/strict";
import { advanceClock, crowdedClockNotice, DAY_SEC } from "./clock.ts";

const NEW = { ageSec: 0, writers: [] };

/** The archive's age in days after updates, each by a writer on a day of its own clock. */
function ageAfter(updates) {
  return updates.reduce((clock, [key, day]) => advanceClock(clock, key, day * DAY_SEC), NEW).ageSec / DAY_SEC;
}

Deno.test("restore points age with the time that passes, and not with a jump of the writer's clock", () => {
  const rows = [
    ["daily updates", [100, 101, 102, 103.5], 3.5],
    ["a jump ahead", [100, 101, 5000, 5001], 2],
    ["a jump back", [100, 101, 3, 4], 2],
    ["a small step back", [100, 101, 100.5, 101, 102], 2],
    ["a clock that swings", [0, 1000, 0, 1000, 0, 1000, 0, 1000], 0],
    ["a weekly disk", [0, 7, 14, 21, 28], 14],
    ["a weekly disk that is late", [0, 7, 14, 24], 7],
    ["a weekly disk and a jump", [0, 7, 14, 1000], 0],
    ["a yearly disk", [0, 365, 730, 1095], 31],
    ["old pauses, and daily updates since", [0, 2, 4, 5, 6, 8], 2],
  ];
  for (const [what, days, age] of rows) assert.equal(ageAfter(days.map((day) => ["a", day])), age, what);
});

Deno.test("the days of several writers count once, however their clocks differ", () => {
  assert.equal(ageAfter([0, 1, 2, 3].flatMap((day) => [["a", day], ["b", 9000 + day]])), 3);
  assert.equal(ageAfter([["a", 0], ["b", 0], ["a", 1], ["a", 2], ["b", 1]]), 2);
});

Deno.test("the clock keeps its latest 64 writers, and says when one more takes a place", () => {
  let clock = NEW;
  for (let i = 0; i < 70; i++) {
    assert.equal(crowdedClockNotice(clock, `${i}`) !== undefined, i >= 64);
    clock = advanceClock(clock, `${i}`, 0);
  }
  assert.deepEqual([clock.writers.length, clock.writers[0].key], [64, "6"]);
  assert.equal(crowdedClockNotice(clock, "69"), undefined);
});
