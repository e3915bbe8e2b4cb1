import { simulateMany } from "./testing/simulation.ts";
import { seeds } from "../../tests/support/seeds.ts";

Deno.test("replicas that work concurrently converge", () => {
  for (const seed of seeds(60, 200)) simulateMany(seed, 1);
});
