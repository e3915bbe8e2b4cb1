import { slow } from "../support/form.ts";
import { seeds } from "../support/seeds.ts";
import { playSeed } from "./model.ts";

Deno.test("the cache keeps its promises through outside writers, withdrawn rights, stalls, cuts and restarts", async () => {
  for (const seed of seeds(3, 300)) await playSeed(seed);
});

slow.test("with --allow-stale, mounts see their own changes and nothing older than a second, while others still ask", async () => {
  let staleAnswers = 0;
  for (const seed of seeds(3, 300)) staleAnswers += await playSeed(seed, { allowsStale: true });
  console.log(`${staleAnswers} answers were outdated, within the rule`);
});
