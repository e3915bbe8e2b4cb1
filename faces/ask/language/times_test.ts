import assert from "node:assert/strict";
import { spanIn, timesIn, timeText } from "./times.ts";
import { wordsOf } from "./words.ts";

/** A Wednesday. */
const NOW = new Date(2026, 2, 4, 15, 20, 10);

Deno.test("timesIn finds times as people say them, and all are in the past", () => {
  const times: Readonly<Record<string, Date>> = {
    "yesterday": new Date(2026, 2, 3, 15, 20, 10),
    "yesterday at 3pm": new Date(2026, 2, 3, 15),
    "the day before yesterday": new Date(2026, 2, 2, 15, 20, 10),
    "this morning": new Date(2026, 2, 4, 9),
    "last night": new Date(2026, 2, 3, 22),
    "at 17:30": new Date(2026, 2, 3, 17, 30),
    "two hours ago": new Date(2026, 2, 4, 13, 20, 10),
    "half an hour ago": new Date(2026, 2, 4, 14, 50, 10),
    "10min ago": new Date(2026, 2, 4, 15, 10, 10),
    "last week": new Date(2026, 1, 25, 15, 20, 10),
    "on Monday": new Date(2026, 2, 2, 23, 59, 59),
    "since Monday": new Date(2026, 2, 2),
    "last Wednesday": new Date(2026, 1, 25, 23, 59, 59),
    "December 24th": new Date(2025, 11, 24, 23, 59, 59),
    "2026-01-31 08:15": new Date(2026, 0, 31, 8, 15),
    "2026-01-31T08:15:00+02:00": new Date(Date.UTC(2026, 0, 31, 6, 15)),
  };
  for (const [text, time] of Object.entries(times)) {
    assert.deepEqual(timesIn(wordsOf(`it was ${text} fine`), NOW).map(({ time }) => time), [time], text);
    assert.deepEqual(new Date(timeText(time)), time);
  }
  for (
    const text of ["this", "the last one", "30 February", "25:00", "may I", "as back", "99999 years ago"]
  ) {
    assert.deepEqual(timesIn(wordsOf(text), NOW), [], text);
  }
});

Deno.test("spanIn finds a length of time, and takes no other word for one", () => {
  assert.equal(spanIn(wordsOf("keep it for a week")), 7 * 86_400_000);
  assert.equal(spanIn(wordsOf("expires in 12h")), 12 * 3_600_000);
  assert.equal(spanIn(wordsOf("I am as good as ad")), undefined);
});
