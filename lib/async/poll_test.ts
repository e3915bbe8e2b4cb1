import assert from "node:assert/strict";
import { pollUntil, retry } from "./poll.ts";

const ENDLESS = { timeoutMs: Infinity, intervalMs: 0 };
const EXPIRED = { timeoutMs: 0, intervalMs: 0 };

Deno.test("pollUntil: returns the accepted value, or the last one after the timeout", async () => {
  let count = 0;
  assert.equal(await pollUntil(ENDLESS, () => ++count, (value) => value === 3), 3);
  assert.equal(await pollUntil(EXPIRED, () => ++count, () => false), 4);
});

Deno.test("retry: repeats only after temporary errors, and only until the timeout", async () => {
  let count = 0;
  const attempt = () => ++count < 5 ? Promise.reject(new Error(`Attempt ${count}`)) : Promise.resolve(count);
  await assert.rejects(retry(EXPIRED, attempt), /Attempt 1/);
  await assert.rejects(retry(ENDLESS, attempt, () => false), /Attempt 2/);
  assert.equal(await retry(ENDLESS, attempt), 5);
});
