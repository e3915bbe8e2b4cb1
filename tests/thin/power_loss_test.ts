import assert from "node:assert/strict";
import { thinPowerLoss } from "../crash/power_loss.ts";
import { cannotRecord } from "../crash/record_run.ts";
import { interopTest } from "../interop/interop_test_case.ts";
import { amount } from "../support/amount.ts";

interopTest("power loss: a thin folder and its volume lose no version", cannotRecord(), async () => {
  const seed = Number(Deno.env.get("LUX9_SEED") ?? 1);
  assert.ok(await thinPowerLoss({ seed, count: amount(20, 100), log: console.log }) > 0);
});
