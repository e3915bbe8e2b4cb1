import assert from "node:assert/strict";
import { redialMs } from "./redial.ts";

const away = { failures: 0, awayMs: 3600_000, isSecond: false, isRelayed: false };

Deno.test("redialMs: no delay at first, then growing up to 30 s, and never giving up", () => {
  assert.equal(redialMs(away, 0.5), 0);
  assert.ok(redialMs({ ...away, isSecond: true }, 0) > 0);
  let before = 0;
  for (const failures of [1, 2, 3, 5, 8, 100, 1e9]) {
    const [least, most] = [0, 1].map((random) => redialMs({ ...away, failures }, random));
    assert.ok(
      most >= before && most <= 30_000 && least >= most / 2,
      `after ${failures}: ${least} to ${most} ms`,
    );
    before = most;
  }
  assert.ok(redialMs({ ...away, isRelayed: true }, 0) >= 500);
  assert.ok(redialMs({ ...away, isRelayed: true, failures: 1e9 }, 0) >= 15_000);
});

Deno.test("redialMs: a member that was away for a minute is dialled every few seconds", () => {
  assert.ok(redialMs({ ...away, awayMs: 60_000, failures: 20 }, 1) <= 2000);
  assert.ok(redialMs({ ...away, awayMs: 5000, failures: 20 }, 1) <= 2000);
});
