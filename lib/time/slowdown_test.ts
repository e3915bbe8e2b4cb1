import assert from "node:assert/strict";
import { Slowdown } from "./slowdown.ts";

function factorsAfter(lateMs: number[]): number[] {
  const slowdown = new Slowdown();
  let nowMs = 0;
  slowdown.beat(1000, nowMs);
  return lateMs.map((ms) => {
    slowdown.beat(1000, nowMs += 1000 + ms);
    return slowdown.factor;
  });
}

Deno.test("Slowdown ignores small delays, and a single long one", () => {
  assert.deepEqual(factorsAfter([5, 15, 60_000, 0, 0]), [1, 1, 1, 1, 1]);
});

Deno.test("Slowdown follows late beats at once, up to a limit, and recovers slowly", () => {
  const factors = factorsAfter([100, 100, 9000, 9000, ...Array(30).fill(0)]);
  assert.deepEqual(factors.slice(0, 4), [1, 5, 5, 15]);
  assert.ok(factors[10] > 5);
  assert.equal(factors.at(-1), 1);
});

Deno.test("Slowdown knows a starved thread before the first beat, and tells it from a busy or an idle one", () => {
  const factors = [[980, 20_000], [500, 500], [0.1, 8]].map(([runMs, waitMs]) => {
    const slowdown = new Slowdown(() => ({ runMs, waitMs }));
    slowdown.countWaits();
    return slowdown.factor;
  });
  assert.deepEqual(factors, [10, 1, 1]);
});
