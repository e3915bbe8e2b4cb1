import assert from "node:assert/strict";
import { measure, parseRequests, sharesOf } from "../../bench/ask/measure.ts";

Deno.test("without a model, the right command is among three plans for 85 % of the requests, and first for 70 %", async () => {
  const requests = parseRequests(
    await Deno.readTextFile(new URL("../../bench/ask/requests.tsv", import.meta.url)),
  );
  const { first, amongThree, askedBack } = sharesOf(await measure(requests));
  assert.ok(amongThree[0] >= 0.85 * amongThree[1], `among three: ${amongThree}`);
  assert.ok(first[0] >= 0.7 * first[1], `first: ${first}`);
  assert.ok(askedBack[0] >= 0.85 * askedBack[1], `asked back: ${askedBack}`);
});
