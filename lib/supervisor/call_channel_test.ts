import assert from "node:assert/strict";
import { errorKindOf, NineError, SpecificError } from "../../os/mod.ts";
import { CallChannel, type CallMessage, invoke, WorkerThread } from "./mod.ts";
import type { WorkerCalls } from "./testing/called_worker.ts";

Deno.test("CallChannel: calls to a Worker", async (t) => {
  const fail = () => Promise.reject(new SpecificError("EIO", "Any text", "left-exchange"));
  const lateResult = Promise.withResolvers<unknown>();
  const channel: CallChannel = new CallChannel({
    post: (message, transfer) => thread.post(message, transfer),
    serve: (call) => invoke({ base: () => 40, fail }, call),
    argumentTransfers: ({ args: [first] }) =>
      first instanceof Uint8Array ? [first.buffer as ArrayBuffer] : [],
    onLateResult: lateResult.resolve,
  });
  const module = new URL("./testing/called_worker.ts", import.meta.url);
  const thread = new WorkerThread<CallMessage, CallMessage>(module, {
    name: "called",
    onMessage: (message) => channel.receive(message),
    onExit: (reason) => channel.close(new NineError("EIO", `The Worker has ended: ${reason}`)),
  });
  const worker = channel.remote<WorkerCalls>();

  await t.step("each end calls the other, and answers may overtake", async () => {
    const answers = await Promise.all([worker.addToBase(1), worker.lastEchoedLength(), worker.addToBase(2)]);
    assert.deepEqual(answers, [41, undefined, 42]);
  });

  await t.step("an error keeps its errno and message", async () => {
    await assert.rejects(worker.refuse(), { code: "ENOSPC", message: "The disk is full" });
    await assert.rejects(worker.readDirectory(), { code: "EISDIR" });
    await assert.rejects(channel.remote<{ absent(): void }>().absent(), { code: "ENOSYS" });
  });

  await t.step("an error keeps its kind in both directions, also if cleaning up fails after it", async () => {
    await assert.rejects(worker.failInMain(), {
      code: "EIO",
      message: "Any text",
      errorKind: "left-exchange",
    });
    assert.equal(await worker.refuse().catch(errorKindOf), undefined);
  });

  await t.step("a value that cannot be cloned fails only its call", async () => {
    await assert.rejects(worker.returnFunction(), { code: "EIO" });
    await assert.rejects(worker.returnFunction(Math.min), { name: "DataCloneError" });
    assert.equal(channel.hasPending, false);
  });

  await t.step("buffers are transferred both ways", async () => {
    const bytes = Uint8Array.of(1, 2, 3);
    assert.deepEqual(await worker.echo(bytes), Uint8Array.of(1, 2, 3));
    assert.equal(bytes.length, 0);
    assert.equal(await worker.lastEchoedLength(), 0);
  });

  await t.step("a signal cancels the call at both ends, and the late result is released", async () => {
    const controller = new AbortController();
    const call = worker.awaitCancel("late", controller.signal);
    controller.abort(new Error("Not needed"));
    await assert.rejects(call, /Not needed/);
    await assert.rejects(worker.awaitCancel("never sent", controller.signal), /Not needed/);
    assert.equal(channel.hasPending, false);
    assert.equal(await lateResult.promise, "late");
  });

  await t.step("failPending allows new calls", async () => {
    const call = worker.hang();
    assert.equal(channel.hasPending, true);
    channel.failPending(new NineError("EAGAIN", "Try again"));
    await assert.rejects(call, { code: "EAGAIN" });
    assert.equal(await worker.addToBase(0), 40);
  });

  await t.step("the Worker's death fails pending and later calls", async () => {
    const call = worker.hang();
    thread.kill("killed");
    await assert.rejects(call, /has ended: killed/);
    await assert.rejects(worker.addToBase(0), /has ended: killed/);
  });
});

Deno.test("CallChannel: closing cancels incoming calls, and sends no answer to them", async () => {
  const sent: CallMessage[] = [];
  const cancelled = Promise.withResolvers<void>();
  const channel = new CallChannel({
    post: (message) => sent.push(message),
    serve({ args: [signal] }) {
      (signal as AbortSignal).addEventListener("abort", () => cancelled.resolve());
      return cancelled.promise;
    },
  });
  channel.receive({
    kind: "call",
    step: "request",
    id: 1,
    hasSignal: true,
    target: "",
    method: "m",
    args: [],
  });
  channel.close(new NineError("EIO", "The Worker has ended"));
  await cancelled.promise;
  assert.deepEqual(sent, []);
});
