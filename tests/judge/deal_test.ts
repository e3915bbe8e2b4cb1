import assert from "node:assert/strict";
import { ACTIVITIES, deal } from "./deal.ts";
import { EVENTS } from "./events.ts";

Deno.test("deal: any 20 consecutive seeds have every event both in a quiet folder and beside a log", () => {
  const events = Object.keys(EVENTS);
  for (const first of [0, 1, 7, 999_983]) {
    const rounds = Array.from({ length: 20 }, (_, i) => deal(first + i, 3, events, ACTIVITIES)).flat();
    assert.equal(rounds.length, 60);
    assert.equal(
      new Set(rounds.map(({ event, activity }) => `${event} ${activity}`)).size,
      2 * events.length,
    );
  }
});
