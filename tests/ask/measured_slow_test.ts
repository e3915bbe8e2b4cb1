import assert from "node:assert/strict";
import { isRisky, measure, parseRequests, sharesOf } from "../bench/ask/measure.ts";

Deno.test("without a model, the right command is among three plans for 85 % of the requests, and first for 70 %", async () => {
  const requests = parseRequests(
    await Deno.readTextFile(new URL("../bench/ask/requests.tsv", import.meta.url)),
  );
  const { first, amongThree, askedBack, harmful } = sharesOf(await measure(requests));
  assert.equal(harmful[0], 0);
  assert.ok(amongThree[0] >= 0.85 * amongThree[1], `among three: ${amongThree}`);
  assert.ok(first[0] >= 0.7 * first[1], `first: ${first}`);
  assert.ok(askedBack[0] >= 0.85 * askedBack[1], `asked back: ${askedBack}`);
});

Deno.test("no plan destroys or publishes more than a request names", async () => {
  const text = await Deno.readTextFile(new URL("../bench/ask/near_misses.tsv", import.meta.url));
  const outcomes = await measure(parseRequests(text));
  assert.ok(outcomes.length > 50);
  assert.deepEqual(
    outcomes.filter(({ answer }) => answer.plans.some(isRisky)).map(({ request }) => request),
    [],
  );
});
