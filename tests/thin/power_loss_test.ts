import assert from "node:assert/strict";
import { thinPowerLoss } from "../crash/power_loss.ts";
import { cannotRecord } from "../crash/record_run.ts";
import { ThinRun } from "../crash/thin_run.ts";
import { interopTest } from "../interop/interop_test_case.ts";
import { amount } from "../support/amount.ts";

interopTest("power loss: a thin folder and its volume lose no version", cannotRecord(), async () => {
  const seed = Number(Deno.env.get("LUX9_SEED") ?? 1);
  assert.ok(await thinPowerLoss({ seed, count: amount(20, 100), log: console.log }) > 0);
});

interopTest("power loss: a duplicate is on disk before its original is removed", cannotRecord(), async () => {
  // With this seed, only photo 3 is removed, and its duplicate stays.
  const run = await ThinRun.record(795);
  const removal = run.steps.findIndex((step) => step.kind === "remove" && step.path === "photos/3");
  const synced = run.steps.findIndex((step) => step.kind === "syncBegins" && step.path === "photos/4");
  assert.ok(synced >= 0 && synced < removal, `synced at step ${synced}, and removed at ${removal}`);
  for (const seed of [1, 2]) assert.ok(await run.check(removal + 3, seed), "the folder is still thin");
  await Deno.remove(run.folder, { recursive: true });
});
