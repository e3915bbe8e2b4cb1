import assert from "node:assert/strict";
import { slowJson } from "./slow_json.ts";

const lateFailure = (thrown: unknown) => Promise.resolve(`failed: ${thrown}`);

Deno.test("long work sends spaces until its result or its failure", async () => {
  for (const [end, expected] of [["resolve", "end"], ["reject", "failed: end"]] as const) {
    const work = Promise.withResolvers<string>();
    const { body } = await slowJson(work.promise, lateFailure, 1);
    let text = "";
    for await (const piece of body!.pipeThrough(new TextDecoderStream())) {
      text += piece;
      if (text.length >= 3) work[end]("end");
    }
    assert.equal(JSON.parse(text), expected);
  }
});

Deno.test("an early failure is thrown, so that it gets its status", async () => {
  await assert.rejects(slowJson(Promise.reject(new Error("early")), lateFailure), /early/);
});
