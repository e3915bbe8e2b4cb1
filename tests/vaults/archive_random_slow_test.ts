/** Every state that a vault has confirmed restores within the retention. archive_years_slow_test.ts runs the same for years. */
import assert from "node:assert/strict";
import { seeds } from "../support/seeds.ts";
import { simulate } from "./archive_simulation.ts";

for (const seed of seeds(1, 3)) {
  Deno.test(`a month of changes, crashes and accidents loses no confirmed state, seed ${seed}`, async () => {
    const { counts } = await simulate({ seed, days: 30, eventDays: 5, hasPoints: true });
    assert.ok(counts.restores > 40 && counts.revocations > 0 && counts.rollbacks > 0, JSON.stringify(counts));
    assert.ok(counts["refusals of the guest"] > 0 && counts["second machines"] > 0, JSON.stringify(counts));
  });
}

Deno.test("the simulation fails for a vault without restore points", async () => {
  await assert.rejects(
    simulate({ seed: 1, days: 10, eventDays: 20, hasPoints: false }),
    /confirmed state .* does not restore/,
  );
});
