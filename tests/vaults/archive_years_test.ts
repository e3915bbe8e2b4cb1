import assert from "node:assert/strict";
import { seeds } from "../seeds.ts";
import { simulate } from "./archive_simulation.ts";

const mean = (values: number[]) => values.reduce((sum, value) => sum + value) / values.length;

for (const seed of seeds(1, 1)) {
  Deno.test(`two years lose no confirmed state, and the vault's size levels off, seed ${seed}`, async () => {
    const { sizes, counts } = await simulate({ seed, days: 730, eventDays: 35, hasPoints: true });
    // The first half-year fills the retention.
    const halfYears = [1, 2, 3].map((i) => Math.round(mean(sizes.slice(18 * i, 18 * (i + 1)))));
    console.log(counts, "mean bytes in the later half-years:", halfYears);
    assert.ok(
      halfYears[2] < 1.3 * halfYears[0] && halfYears[2] < counts["bytes written"] / 4,
      sizes.join(" "),
    );
  });
}
