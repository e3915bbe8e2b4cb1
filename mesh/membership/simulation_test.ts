import { seeds } from "../../tests/support/seeds.ts";
import { Random } from "../../tests/fuzz/random.ts";
import { simulate } from "./testing/simulation.ts";

Deno.test("members agree on the membership after partitions", () => {
  for (const seed of seeds(20, 100)) simulate(new Random(seed));
});
