import { deepStrictEqual as assertEquals } from "node:assert/strict";
import { shrunk, simulateMany } from "./testing/simulation.ts";
import { seeds } from "../../tests/support/seeds.ts";

Deno.test("replicas converge over a faulty connection", async () => {
  for (const seed of seeds(30, 100)) await simulateMany(seed, 1);
});

Deno.test("a failing schedule shrinks to few steps", async () => {
  const fails = (steps: readonly number[]) => Promise.resolve(steps.includes(3) && steps.includes(17));
  assertEquals(await shrunk(Array.from({ length: 40 }, (_, i) => i), fails), [3, 17]);
});
