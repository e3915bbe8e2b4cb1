import assert from "node:assert/strict";
import { type Limited, WorkerLimit } from "./worker_limit.ts";

function workers(limit: WorkerLimit, rested: number[], ...idleSince: (number | undefined)[]): Limited[] {
  return idleSince.map((ms, i) => ({
    idleSinceMs: () => ms,
    rest() {
      rested.push(i);
      limit.leave(this);
    },
  }));
}

Deno.test("the Worker that has been idle longest gives way, and never a busy one", async () => {
  const limit = new WorkerLimit(3, Infinity);
  const rested: number[] = [];
  const all = workers(limit, rested, undefined, 20, 10, undefined);
  const turns = all.map((worker) => limit.enter(worker));
  assert.deepEqual(turns.map((turn) => turn === undefined), [true, true, true, false]);
  await turns[3];
  assert.deepEqual(rested, [2]);
});

Deno.test("busy Workers do not keep a volume waiting for ever", async () => {
  const limit = new WorkerLimit(1, 10);
  const rested: number[] = [];
  const all = workers(limit, rested, undefined, undefined);
  await Promise.all(all.map((worker) => limit.enter(worker)));
  assert.deepEqual(rested, []);
  limit.leave(all[0]);
});
