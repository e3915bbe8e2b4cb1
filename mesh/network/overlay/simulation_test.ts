import assert from "node:assert/strict";
import { Random } from "../../../tests/fuzz/random.ts";
import { seeds } from "../../../tests/support/seeds.ts";
import { simulate } from "./testing/simulation.ts";
import { DEGREE } from "./neighbours.ts";

const NODES = Number(Deno.env.get("LUX9_NODES") || 40);

Deno.test("the overlay stays bounded and connected through churn, lost neighbours and a partition", () => {
  for (const seed of seeds(2, 50)) {
    const figures = simulate(new Random(seed), NODES);
    if (Deno.env.has("LUX9_NODES")) console.log(JSON.stringify({ seed, ...figures }));
    assert.ok(figures.linksMax <= 5 * DEGREE, `Seed ${seed}: a node had ${figures.linksMax} links`);
    assert.ok(figures.messagesOfOneRecord <= DEGREE * NODES);
    assert.ok(figures.hopsOfOneRecord <= Math.log2(NODES));
  }
});
