import assert from "node:assert/strict";
import { mock } from "node:test";
import { IdleWatch, type IdleWatchOptions } from "./idle_watch.ts";
import type { StateWorker } from "./state_worker.ts";

/** The seconds from a change, or from other work, until the Worker is told to rest. Time is virtual. */
function secondsUntilRest(
  work: "change" | "other",
  options: Pick<IdleWatchOptions, "restMs" | "isFollowed">,
) {
  let seconds = 0;
  let isResting = false;
  mock.timers.enable({ apis: ["setTimeout"] });
  mock.method(performance, "now", () => seconds * 1000);
  try {
    const state = { isRunning: true, rest: () => isResting = true } as unknown as StateWorker;
    const watch = new IdleWatch({ ...options, state, isBusy: () => false });
    if (work === "change") watch.changed();
    watch.watch();
    while (!isResting && ++seconds < 1000) mock.timers.tick(1000);
    return seconds;
  } finally {
    mock.timers.reset();
    mock.restoreAll();
  }
}

Deno.test("the Worker stays five minutes after a change that other copies follow, and else 30 s", () => {
  assert.equal(secondsUntilRest("change", { isFollowed: () => true, restMs: undefined }), 300);
  assert.equal(secondsUntilRest("other", { isFollowed: () => true, restMs: undefined }), 30);
  assert.equal(secondsUntilRest("change", { isFollowed: () => false, restMs: undefined }), 30);
  assert.equal(secondsUntilRest("change", { isFollowed: () => true, restMs: 2000 }), 2);
});
