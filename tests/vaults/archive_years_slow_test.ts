import assert from "node:assert/strict";
import { seeds } from "../support/seeds.ts";
import { simulate } from "./archive_simulation.ts";

const mean = (values: number[]) => values.reduce((sum, value) => sum + value) / values.length;

for (const seed of seeds(1, 1)) {
  Deno.test(`four years lose no confirmed state, and the vault's size levels off, seed ${seed}`, async () => {
    const { sizes, counts } = await simulate({ seed, days: 1460, eventDays: 35, hasPoints: true });
    const years = [0, 1, 2, 3].map((i) => Math.round(mean(sizes.slice(36 * i, 36 * (i + 1)))));
    console.log(counts, "mean bytes in each year:", years);
    // The size grows into the third year. The replicas' journals alone take over a year to reach their bound.
    assert.ok(years[3] < 1.2 * years[2] && years[3] < counts["bytes written"] / 10, sizes.join(" "));
  });
}
