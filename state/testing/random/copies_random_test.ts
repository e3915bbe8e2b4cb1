import { seeds } from "../../../tests/support/seeds.ts";
import { simulateMany } from "./copies_random.ts";

Deno.test("replicas with random concurrent work converge, and each index always matches its documents", async () => {
  for (const seed of seeds(4, 12)) await simulateMany(seed, 1);
});
