import { deepStrictEqual, ok } from "node:assert/strict";
import { wallClock } from "./wall_clock.ts";

Deno.test("wallClock goes by the steady clock, and follows when the machine slept or its clock was set", () => {
  let now = 30_000;
  let steady = 5;
  const clock = wallClock(() => Math.floor(now), () => steady);
  const pass = (ms: number, sleptMs = 0) => {
    steady += ms;
    now += ms + sleptMs;
    const { sec, nsec } = clock();
    return sec * 1000 + nsec / 1e6;
  };
  deepStrictEqual(pass(0.25), 30_000.25);
  deepStrictEqual(pass(1000), 31_000.25);
  deepStrictEqual(pass(1, 3_600_000), 3_631_001);
  deepStrictEqual(pass(0.5), 3_631_001.5);
  // From 1970 to the present, and back from a time to come.
  now = 1.8e12;
  deepStrictEqual(pass(1), 1.8e12 + 1);
  now = 1.7e12;
  deepStrictEqual(pass(1), 1.7e12 + 1);
});

Deno.test("wallClock is never behind the clock of milliseconds", () => {
  let now = 30_000.9;
  const clock = wallClock(() => Math.floor(now), () => now - 29_000);
  for (let i = 0; i < 20; i++, now += 0.3) {
    const { sec, nsec } = clock();
    const ms = sec * 1000 + nsec / 1e6;
    ok(Math.floor(now) <= ms && ms <= now, `${ms} at ${now}`);
  }
});
