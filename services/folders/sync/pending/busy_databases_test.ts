import assert from "node:assert/strict";
import { BusyDatabase } from "./busy_databases.ts";

const LOOK_MS = 500;

/** The seconds at which a database that changes at every look is copied. `copy` records each result. */
function copySeconds(
  database: BusyDatabase,
  seconds: number,
  copy: (nowMs: number) => void,
  beforeLook: (nowMs: number) => void = () => {},
): number[] {
  const found: number[] = [];
  for (let nowMs = LOOK_MS; nowMs <= seconds * 1000; nowMs += LOOK_MS) {
    beforeLook(nowMs);
    const step = database.step(`${nowMs}`, false, nowMs);
    assert.ok(
      step !== "ordinary" || found.length === 0,
      "it is read in place although it is known to be busy",
    );
    if (step !== "copy") continue;
    found.push(nowMs / 1000);
    copy(nowMs);
  }
  return found;
}

Deno.test("failed copies back off, and are shown from the second on until one succeeds", () => {
  const database = new BusyDatabase("", 0);
  const errors: (string | undefined)[] = [];
  const seconds = copySeconds(database, 8000, (nowMs) => {
    database.failed("no pause", true, nowMs, nowMs);
    errors.push(database.error);
  });
  assert.deepEqual(seconds, [5, 10, 70, 190, 430, 910, 1870, 3790, 7390]);
  assert.deepEqual(errors, [undefined, ...Array(8).fill("no pause")]);
  assert.equal(database.sinceMs, 0);
  database.stored(9e6, 1, 9e6 + 100);
  assert.deepEqual([database.error, database.sinceMs], [undefined, 9e6]);
});

Deno.test("a waiting command gets one copy at once, also of a large database", () => {
  const database = new BusyDatabase("", 0);
  const seconds = copySeconds(
    database,
    200,
    (nowMs) => database.stored(nowMs, 60e6, nowMs),
    (nowMs) => nowMs >= 20_000 && database.hurry(20_000),
  );
  assert.deepEqual(seconds, [5, 20]);
});

Deno.test("a database is read in place once it rests, and each spoilt read doubles that rest", () => {
  const database = new BusyDatabase("a", 0);
  database.stored(0, 1, 0);
  assert.equal(database.step("b", false, 1000), "wait");
  assert.equal(database.step("b", false, 3000), "ordinary");
  assert.equal(database.step("c", true, 4000), "wait");
  assert.equal(database.step("c", false, 7000), "may be resting");
  assert.equal(database.step("c", false, 8000), "ordinary");
});
