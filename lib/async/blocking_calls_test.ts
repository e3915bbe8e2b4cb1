import assert from "node:assert/strict";
import { countedCall, newCallCounter, watchCalls } from "./blocking_calls.ts";
import { pause } from "./pause.ts";

const LIMIT_MS = 20;

Deno.test("watchCalls reports a call that lasts, and not the time between calls", async () => {
  const counter = newCallCounter();
  const blocked = Promise.withResolvers<void>();
  let isBlocked = false;
  using _watch = watchCalls(counter, LIMIT_MS, () => {
    isBlocked = true;
    blocked.resolve();
  });
  assert.throws(() => countedCall(counter, () => assert.fail("a call that fails has ended too")));
  await pause(5 * LIMIT_MS);
  assert.ok(!isBlocked);

  // This thread cannot block and watch at once, so the counter is put back to its value during a call.
  const during = countedCall(counter, () => Atomics.load(counter, 0));
  Atomics.store(counter, 0, during);
  await blocked.promise;
});
