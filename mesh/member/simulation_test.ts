import { seeds } from "../../tests/seeds.ts";
import { Random } from "../../tests/fuzz/random.ts";
import { simulate } from "./_simulation.ts";

Deno.test("members that were apart agree on who belongs to the mesh", () => {
  for (const seed of seeds(20, 100)) simulate(new Random(seed));
});
