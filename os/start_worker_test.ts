import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import { type StartedWorker, startWorker } from "./start_worker.ts";

/** Passes each order down by `depth` Workers, and their answers and errors up. */
const CHAIN = `data:text/javascript,${
  encodeURIComponent(`
    import { startWorker } from ${JSON.stringify(import.meta.resolve("./start_worker.ts"))};
    let next;
    self.onmessage = ({ data: { depth, order, bytes } }) => {
      if (depth > 0) {
        next ??= startWorker(import.meta.url, "next");
        next.onmessage = ({ data }) => postMessage(data);
        next.onerror = (event) => (event.preventDefault(), postMessage({ error: event.message }));
        next.postMessage({ depth: depth - 1, order, bytes }, bytes ? [bytes.buffer] : []);
        if (bytes?.length > 0) throw new Error("not transferred");
      } else if (order === "throw") throw new Error("on purpose");
      else if (order === "terminate") next.terminate();
      else postMessage({ bytes, thread: Deno.realPathSync("/proc/thread-self"), isOwnChild: next instanceof Worker });
    };`)
}`;

interface Answer {
  readonly bytes?: Uint8Array;
  readonly thread: string;
  readonly isOwnChild: boolean;
  readonly error?: string;
}

function ask(worker: StartedWorker, message: object): Promise<Answer> {
  worker.postMessage(message);
  return new Promise((resolve) => worker.onmessage = ({ data }) => resolve(data));
}

async function untilEnded({ thread }: Answer): Promise<void> {
  while (existsSync(thread)) await sleep(5);
}

Deno.test("the main isolate starts nested Workers, whose messages and errors reach the Worker that asked", async () => {
  const worker = startWorker(CHAIN, "first");
  try {
    assert.deepEqual((await ask(worker, { depth: 2, bytes: Uint8Array.of(7) })).bytes, Uint8Array.of(7));
    for (const depth of [0, 1]) assert.equal((await ask(worker, { depth })).isOwnChild, false);
    const last = await ask(worker, { depth: 2 });
    assert.match((await ask(worker, { depth: 1, order: "throw" })).error!, /on purpose/);
    await untilEnded(last);
  } finally {
    worker.terminate();
  }
});

Deno.test("a nested Worker ends when it is terminated, and with the Worker that asked for it", async () => {
  for (const order of ["terminate", "throw", undefined]) {
    const worker = startWorker(CHAIN, "first");
    worker.onerror = (event) => event.preventDefault();
    const nested = await ask(worker, { depth: 1 });
    if (order) worker.postMessage({ depth: 0, order });
    else worker.terminate();
    await untilEnded(nested);
    worker.terminate();
  }
});

Deno.test("a listener that a nested Worker adds first gets a message before its onmessage", async () => {
  const inner = `data:text/javascript,${
    encodeURIComponent(`
      addEventListener("message", (event) => event.data === "hidden" && event.stopImmediatePropagation());
      self.onmessage = ({ data }) => postMessage(data);`)
  }`;
  const outer = `data:text/javascript,${
    encodeURIComponent(`
      import { startWorker } from ${JSON.stringify(import.meta.resolve("./start_worker.ts"))};
      const inner = startWorker(${JSON.stringify(inner)}, "inner");
      inner.onmessage = ({ data }) => postMessage(data);
      inner.postMessage("hidden");
      self.onmessage = ({ data }) => inner.postMessage(data);`)
  }`;
  const worker = startWorker(outer, "outer");
  try {
    assert.deepEqual(await ask(worker, { isShown: true }), { isShown: true });
  } finally {
    worker.terminate();
  }
});
