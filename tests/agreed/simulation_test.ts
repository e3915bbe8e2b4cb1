// The quick tier's round trip through GHOSTDAG and its finality.
import assert from "node:assert/strict";
import { runSchedule, runSparseSchedule } from "./schedule.ts";

Deno.test("1 to 7 voters with faults and liars: one final order, and in calm everything becomes final", () => {
  for (let seed = 1; seed <= 70; seed++) assert.doesNotThrow(() => runSchedule(seed), `seed ${seed}`);
});

Deno.test("the same where nodes have few peers, and gossip", () => {
  for (let seed = 1; seed <= 21; seed++) assert.doesNotThrow(() => runSparseSchedule(seed), `seed ${seed}`);
});

Deno.test("the simulation finds two orders where one voter more lies than the table allows", () => {
  for (const voters of [3, 4]) {
    const forks = (seed: number) => {
      try {
        runSchedule(seed, 1);
      } catch (thrown) {
        return /Two final orders differ/.test(`${thrown}`);
      }
    };
    assert.ok(Array.from({ length: 100 }, (_, at) => 7 * at + voters - 1).some(forks), `${voters} voters`);
  }
});
