import assert from "node:assert/strict";
import { RecordTimes } from "../history/record_times.ts";
import { PastReader } from "../history/past_reader.ts";
import { openDatabase } from "../schema.ts";
import { believedSec, mayBeBehind, recordsByAge } from "./wrong_clock.ts";

const HOUR = 3600;
const DAY = 24 * HOUR;
const YEAR = 365 * DAY;
const START = Date.parse("2027-01-01T00:00:00Z") / 1000;

/** A volume with one record per hour of use, by any clock. */
class Used {
  readonly db = openDatabase(":memory:");
  readonly #moments = new RecordTimes(this.db);
  seq = 0;

  write(fromSec: number, hours: number): this {
    for (let i = 0; i < hours; i++) this.#moments.add(++this.seq, fromSec + i * HOUR);
    return this;
  }

  /** The record that time `sec` leads to when the clock shows `nowSec`. */
  shown(sec: number, nowSec: number): number | undefined {
    return new PastReader(this.db).recordAt(sec, nowSec)?.seq;
  }
}

Deno.test("a correct clock is trusted, also by a new volume or one that is used daily", () => {
  for (const days of [1, 3, 30]) {
    const used = new Used().write(START, days * 24);
    const now = START + days * DAY - 1;
    assert.equal(believedSec(used.db, now), now);
    assert.equal(recordsByAge(used.db, now)(2), Math.max(0, (days - 2) * 24));
    assert.equal(recordsByAge(used.db, now)(0), used.seq);
  }
});

Deno.test("a clock that is ten years ahead for a few days ages nothing", () => {
  const used = new Used().write(START, 30 * 24);
  const end = START + 30 * DAY;
  const before = recordsByAge(used.db, end)(14);
  for (let day = 0; day < 6; day++) {
    const now = end + 10 * YEAR + day * DAY;
    used.write(now, 2);
    assert.ok(believedSec(used.db, now + 2 * HOUR) <= end + (day + 2) * DAY);
    assert.ok(recordsByAge(used.db, now + 2 * HOUR)(14) <= before + (day + 2) * 24);
  }
});

Deno.test("a volume that was unused for a year expires old history within a week of use", () => {
  const used = new Used().write(START, 48);
  const again = START + YEAR;
  for (let day = 0; day < 7; day++) used.write(again + day * DAY, 1);
  const now = again + 6 * DAY + HOUR;
  assert.equal(believedSec(used.db, now), now);
  assert.equal(recordsByAge(used.db, now)(30), 48);
});

Deno.test("a slow clock ages nothing, and a fast one delays expiry for as long as it was fast", () => {
  const used = new Used().write(START, 30 * 24).write(0, 5);
  assert.ok(mayBeBehind(used.db, 5 * HOUR));
  assert.equal(recordsByAge(used.db, 5 * HOUR)(1), 0);
  // The clock is corrected. The records written meanwhile count as old as the next one.
  const end = START + 30 * DAY;
  used.write(end, 5);
  assert.equal(recordsByAge(used.db, end + 5 * HOUR)(2), 28 * 24 + 6);

  const ahead = new Used().write(START, 240).write(START + YEAR, 30);
  const now = START + 10 * DAY;
  ahead.write(now, 24);
  assert.equal(recordsByAge(ahead.db, now + DAY)(2), 0);
  ahead.write(now + DAY, 48);
  assert.ok(recordsByAge(ahead.db, now + 3 * DAY)(2) >= 240);
});

Deno.test("a time leads to the tree of that time, even if the clock was wrong before or after", () => {
  const end = START + 10 * DAY;
  const now = end + 20 * DAY;
  for (const wrong of [0, START - YEAR, START + 3 * DAY, end + 5 * DAY, end + YEAR]) {
    const used = new Used().write(START, 240).write(wrong, 3).write(end, 480);
    for (const hours of [10, 100, 200]) {
      assert.equal(used.shown(START + hours * HOUR, now), hours + 1, `${wrong} ${hours}`);
      assert.equal(used.shown(end + hours * HOUR, now), 243 + hours + 1, `${wrong} ${hours} after`);
    }
    assert.equal(used.shown(now, now), used.seq);
  }
});
