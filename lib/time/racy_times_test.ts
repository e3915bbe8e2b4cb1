import assert from "node:assert/strict";
import { COARSE_TICK_MS, coarseRacyMs, racyMs, settleMs } from "./racy_times.ts";

const NOW_SEC = 1_700_000_000;
const NOW_MS = NOW_SEC * 1000;
const at = (sec: number, nsec = 0) => ({ mtimeSec: sec, mtimeNsec: nsec, ctimeSec: sec, ctimeNsec: nsec });

Deno.test("fine times are racy for one tick, even if a program has set a whole mtime", () => {
  const times = { ...at(NOW_SEC, 1e6), mtimeNsec: 0 };
  assert.equal(racyMs(times, NOW_MS + 6), 15);
  assert.equal(racyMs(times, NOW_MS + 21), 0);
  assert.equal(coarseRacyMs(times, NOW_MS + 6), 0);
});

Deno.test("whole seconds are racy for two seconds after they are first seen, whatever their clock says", () => {
  const { now } = performance;
  let monotonicMs = 0;
  performance.now = () => monotonicMs;
  try {
    for (const skewSec of [0, -90, 90, -7200]) {
      const times = at(NOW_SEC + skewSec);
      assert.equal(racyMs(times, NOW_MS), COARSE_TICK_MS);
      monotonicMs += 2000;
      assert.ok(racyMs(times, NOW_MS + 2000) > 0);
      monotonicMs += 20;
      assert.equal(racyMs(times, NOW_MS + 2020), 0);
    }
    assert.equal(racyMs(at(NOW_SEC - 7 * 86_400), NOW_MS), 0, "an old file");
  } finally {
    performance.now = now;
  }
});

Deno.test("settleMs does not wait for a time in the future", () => {
  const times = { ...at(NOW_SEC, 1e6), mtimeSec: NOW_SEC + 3600 };
  assert.equal(settleMs(times, NOW_MS + 6), 15);
  assert.equal(settleMs(at(NOW_SEC + 3600, 1), NOW_MS), 0);
});
