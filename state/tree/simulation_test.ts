import { simulateMany } from "./simulation.ts";
import { seeds } from "../../tests/seeds.ts";

Deno.test("replicas that work concurrently converge", () => {
  for (const seed of seeds(60, 200)) simulateMany(seed, 1);
});
