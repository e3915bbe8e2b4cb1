import assert from "node:assert/strict";
import { getEventListeners } from "node:events";
import { pause, within } from "./pause.ts";

const HOUR_MS = 3_600_000;

Deno.test("pause ends when its signal aborts, or has aborted", async () => {
  const aborter = new AbortController();
  const paused = pause(HOUR_MS, aborter.signal);
  aborter.abort();
  assert.equal(await paused, undefined);
  assert.equal(await pause(HOUR_MS, aborter.signal), undefined);
});

Deno.test("pause leaves no listener on its signal", async () => {
  const { signal } = new AbortController();
  const paused = pause(1, signal);
  assert.equal(getEventListeners(signal, "abort").length, 1);
  await paused;
  assert.equal(getEventListeners(signal, "abort").length, 0);
});

Deno.test("within gives the value, the failure, or undefined when the time is over", async () => {
  assert.equal(await within(HOUR_MS, Promise.resolve(1)), 1);
  await assert.rejects(within(HOUR_MS, Promise.reject(new Error("broken"))), /broken/);
  assert.equal(await within(1, new Promise(() => {})), undefined);
});
