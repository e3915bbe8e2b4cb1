import assert from "node:assert/strict";
import type { StageReport } from "../evaluation.ts";
import { RunTimes } from "./run_times.ts";

Deno.test("RunTimes follows the recent runs, and soon forgets a slow first one", () => {
  const times = new RunTimes();
  const stage = (wallUs = 0, args = ["a"]) =>
    ({ module: "m", args, about: { wallUs } }) as unknown as StageReport;
  assert.equal(times.isShort(stage()), false);
  for (const wallUs of [900_000, 500, 500, 500, 500]) times.add(stage(wallUs));
  assert.equal(times.isShort(stage()), true);
  assert.equal(times.isShort(stage(0, ["b"])), false);
  times.add(stage(50_000));
  assert.equal(times.isShort(stage()), false);
});
