import assert from "node:assert/strict";
import { KeptAnswers } from "./kept_answers.ts";

Deno.test("kept answers stay within their memory, and those in use stay longest", () => {
  const answers = new KeptAnswers();
  for (let i = 0; i < 10_000; i++) answers.addMissing(1, `name ${i}`);
  assert(answers.get(1)!.missing!.size <= 4096);
  for (let lease = 2; lease < 50_000; lease++) {
    answers.addMissing(lease, "name");
    assert(answers.get(1));
  }
  assert.equal(answers.get(2), undefined);
  assert(answers.get(49_999)!.missing!.has("name"));
});
