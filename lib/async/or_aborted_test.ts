import assert from "node:assert/strict";
import { orAborted } from "./or_aborted.ts";

Deno.test("orAborted with a signal that is aborted already leaves no rejection unhandled", async () => {
  const reason = new Error("aborted");
  const { promise, reject } = Promise.withResolvers<void>();
  await assert.rejects(orAborted(promise, AbortSignal.abort(reason)), reason);
  await assert.rejects(orAborted(Promise.resolve(), AbortSignal.abort(reason)), reason);
  reject(new Error("late"));
  // An unhandled rejection fails the test by then.
  await new Promise((next) => setTimeout(next));
});
