import { deepStrictEqual as assertEquals } from "node:assert/strict";
import { shrunk, simulateMany } from "./_simulation.ts";
import { seeds } from "../../tests/seeds.ts";

Deno.test("copies that meet over a bad connection show one tree", async () => {
  for (const seed of seeds(30, 100)) await simulateMany(seed, 1);
});

Deno.test("of the steps that fail together, few are left", async () => {
  const fails = (steps: readonly number[]) => Promise.resolve(steps.includes(3) && steps.includes(17));
  assertEquals(await shrunk(Array.from({ length: 40 }, (_, i) => i), fails), [3, 17]);
});
