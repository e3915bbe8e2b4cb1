import assert from "node:assert/strict";
import { momentNamed, timeOf } from "./moment.ts";

const NOW = new Date(2026, 2, 1, 15, 20, 10);

Deno.test("timeOf: times as people write them, in the local zone", () => {
  const times: Readonly<Record<string, Date>> = {
    "now": NOW,
    "yesterday": new Date(2026, 1, 28, 15, 20, 10),
    "today": new Date(2026, 2, 1),
    "2h ago": new Date(2026, 2, 1, 13, 20, 10),
    "an hour ago": new Date(2026, 2, 1, 14, 20, 10),
    "90 seconds ago": new Date(2026, 2, 1, 15, 18, 40),
    "5m ago": new Date(2026, 2, 1, 15, 15, 10),
    "3 Days ago": new Date(2026, 1, 26, 15, 20, 10),
    "9:05": new Date(2026, 2, 1, 9, 5),
    "yesterday 14:30": new Date(2026, 1, 28, 14, 30),
    "2025-11-25": new Date(2025, 10, 25),
    "2025-11-25 22:10": new Date(2025, 10, 25, 22, 10),
    "2025-11-25T22:10:07.250Z": new Date(Date.UTC(2025, 10, 25, 22, 10, 7)),
    "2025-11-25T22:10+02:00": new Date(Date.UTC(2025, 10, 25, 20, 10)),
  };
  for (const [text, time] of Object.entries(times)) assert.deepEqual(timeOf(text, NOW), time, text);
  for (const text of ["", "t", "monday", "2h", "2 moons ago", "2025-02-30", "2025-13-01", "25:00", "12:61"]) {
    assert.equal(timeOf(text, NOW), undefined, text);
  }
});

Deno.test("momentNamed: a snapshot comes before a time, and the future and other words are refused", () => {
  assert.equal(momentNamed("data", "yesterday", [{ name: "yesterday" }]), "yesterday");
  assert.equal(momentNamed("data", "2025-11-25T22:10Z", []), "2025-11-25T22:10:00Z");
  assert.throws(() => momentNamed("data", "2999-01-01", []), /in the future/);
  assert.throws(() => momentNamed("data", "mondy", [{ name: "monday" }]), /no snapshot "mondy".*monday/);
});
