import assert from "node:assert/strict";
import { RECALLED } from "../../../9p/mod.ts";
import { Gate, gated } from "./gate.ts";

Deno.test("a recalled request runs again before those that came after it", async () => {
  const gate = new Gate();
  const ran = [];
  const answer = Promise.withResolvers();
  const left = new Promise((resolve) => gate.onLeft = resolve);
  const first = gate.pass(undefined, () => ran.push("first") === 1 ? answer.promise : "done");
  gate.shut();
  const second = gate.pass(undefined, () => ran.push("second"));
  // Shutting it twice loses no request.
  gate.shut();
  assert.ok(!gate.isIdle);
  answer.reject(RECALLED);
  await left;
  assert.ok(gate.isIdle);
  assert.deepEqual(ran, ["first"]);
  gate.open();
  assert.equal(await first, "done");
  await second;
  assert.deepEqual(ran, ["first", "first", "second"]);
});

Deno.test("a request that fails is not repeated", async () => {
  const gate = new Gate();
  let runs = 0;
  await assert.rejects(
    gate.pass(undefined, () => ++runs > 1 || Promise.reject(new Error("Failed"))),
    /Failed/,
  );
  assert.ok(gate.isIdle);
});

Deno.test("a held write keeps its bytes, and of the requests that are given up only a close still runs", async () => {
  const gate = new Gate();
  const done = [];
  const server = gated({
    write: (_dentry, _handle, offset, data, { appends }) => done.push([offset, [...data], appends]),
    remove: () => done.push("remove"),
    close: () => done.push("close"),
  }, gate);
  gate.shut();
  const data = Uint8Array.of(1, 2);
  const write = server.write({}, {}, 5, data, { appends: true });
  data.fill(0);
  const caller = new AbortController();
  const remove = server.remove({}, caller);
  const close = server.close({}, {}, caller);
  caller.abort();
  await assert.rejects(remove);
  gate.open();
  await Promise.all([write, close]);
  assert.deepEqual(done, [[5, [1, 2], true], "close"]);
});
