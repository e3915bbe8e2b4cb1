import { simulateMany } from "./simulation.ts";
import { seeds } from "../../tests/seeds.ts";

Deno.test("copies that work apart and meet show one tree", () => {
  for (const seed of seeds(60, 200)) simulateMany(seed, 1);
});
