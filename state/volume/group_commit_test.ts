import assert from "node:assert/strict";
import { until } from "../../tests/support/slowness.ts";
import type { Log } from "../log/mod.ts";
import { GroupCommit } from "./group_commit.ts";

/** The events between a batch of operations and the request to apply them. */
async function eventsAfter(operations: number, act: (groupCommit: GroupCommit) => unknown = () => {}) {
  const events: string[] = [];
  const log = {
    last: 0,
    synced: 0,
    sync() {
      log.synced = log.last;
      events.push("gathered");
      return Promise.resolve();
    },
  };
  const groupCommit = new GroupCommit({
    log: log as unknown as Log,
    gatherMs: 1,
    onSynced: (last) => events.push(`apply ${last}`),
    onError: assert.ifError,
  });
  log.last = operations;
  groupCommit.begin();
  await act(groupCommit);
  await until("they are to be applied", () => events.includes(`apply ${operations}`));
  groupCommit.close();
  return events;
}

Deno.test("a few operations are applied once they are durable, and a burst when it has ended", async () => {
  assert.deepEqual(await eventsAfter(3), ["gathered", "apply 3"]);
  assert.deepEqual(await eventsAfter(500), ["gathered", "gathered", "apply 500"]);
});

Deno.test("a burst is applied at once if peers or callers wait for it", async () => {
  const atOnce = ["gathered", "apply 500"];
  assert.deepEqual(await eventsAfter(500, (groupCommit) => groupCommit.isHurried = true), atOnce);
  assert.deepEqual(await eventsAfter(500, (groupCommit) => groupCommit.flush()), atOnce);
});
