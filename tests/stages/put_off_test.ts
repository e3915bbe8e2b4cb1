import assert from "node:assert/strict";
import { Backlog } from "../../services/folders/sync/pending/backlog.ts";
import { Marks } from "../../services/folders/sync/pending/marks.ts";

Deno.test("a change that a folder puts off for ever becomes a failure, so that no command waits for ever", () => {
  let nowMs = 0;
  const { now } = performance;
  performance.now = () => nowMs;
  using _ = { [Symbol.dispose]: () => void (performance.now = now) };
  const backlog = new Backlog();
  function putOffUntil(endMs: number): ReturnType<Backlog["tally"]> {
    for (; nowMs < endMs; nowMs += 500) {
      backlog.begin(new Marks(), () => true);
      backlog.postpone("app.db", 500, "A program is writing it");
      backlog.end();
    }
    return backlog.tally();
  }
  assert.deepEqual(putOffUntil(31_000), { failures: 0, sinceMs: 0 });
  assert.deepEqual(putOffUntil(60_000), { failures: 1, sinceMs: Infinity });
  assert.equal(backlog.notes("problems").count, 1);
});
