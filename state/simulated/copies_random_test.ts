import { seeds } from "../../tests/seeds.ts";
import { simulateMany } from "./copies_random.ts";

Deno.test("copies that work apart at random show the same once they met, and each of them always what its documents show", async () => {
  for (const seed of seeds(4, 12)) await simulateMany(seed, 1);
});
