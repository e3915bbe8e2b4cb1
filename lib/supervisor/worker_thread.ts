import { existsSync } from "node:fs";
import { c } from "../../os/libc/mod.ts";
import { type StartedWorker, startWorker } from "../../os/mod.ts";
import type { Instance } from "./child.ts";
import {
  DESCRIPTORS,
  HEAP_KIB,
  IS_KILLED,
  SHARED_BYTES,
  STEPS,
  type Supervision,
  THREAD_ID,
} from "./shared.ts";

export interface WorkerThreadOptions<From> {
  readonly name: string;
  onMessage(message: From): void;
  /** Called once, when the thread has exited and its sockets, databases and descriptors are closed. */
  onExit(reason: string | undefined): void;
}

/** Deno has no event for the end of a Worker's thread, so it is polled for: often at first. */
const POLL_MS = 2;
const POLL_MS_MAX = 500;
/** A Worker that does not tell its memory within this time is busy. */
const MEASURE_MS = 250;

/** A Worker as an instance. Its module must call `supervised`. An uncaught error ends it. */
export class WorkerThread<To, From> implements Instance {
  readonly worker: StartedWorker;
  readonly #shared = new Int32Array(new SharedArrayBuffer(SHARED_BYTES));
  readonly #onExit: WorkerThreadOptions<From>["onExit"];
  #isEnding = false;
  /** The Worker's steps when it was last asked for one, and the time of that. */
  #asked: { readonly steps: number; readonly atMs: number } | undefined;

  constructor(module: URL, { name, onMessage, onExit }: WorkerThreadOptions<From>) {
    this.#onExit = onExit;
    this.worker = startWorker(module, name);
    this.worker.onmessage = ({ data }) => this.#isEnding || onMessage(data);
    this.worker.onerror = (event) => {
      // Deno has printed the stack.
      event.preventDefault();
      this.kill(event.message.split("\n")[0]);
    };
    this.worker.postMessage({ supervision: this.#shared } satisfies Supervision);
  }

  post(message: To, transfer: Transferable[] = []): void {
    this.worker.postMessage(message, transfer);
  }

  /** Without a reason for a Worker that has finished. No message of it is delivered after this. */
  kill(reason?: string): void {
    if (this.#isEnding) return;
    this.#isEnding = true;
    Atomics.store(this.#shared, IS_KILLED, 1);
    this.worker.terminate();
    const id = Atomics.load(this.#shared, THREAD_ID);
    const beganMs = performance.now();
    const poll = () => {
      if (id !== 0 && existsSync(`/proc/self/task/${id}`)) {
        setTimeout(poll, Math.min(POLL_MS + (performance.now() - beganMs) / 20, POLL_MS_MAX));
        return;
      }
      this.#closeDescriptors();
      this.#onExit(reason);
    };
    setTimeout(poll, POLL_MS);
  }

  /**
   * How long the thread is known to have stood still, as in a system call on a disk that hangs. Each call asks the Worker for a
   * step, so the time counts from the first call that it has not followed.
   */
  blockedMs(): number {
    const steps = Atomics.load(this.#shared, STEPS);
    if (steps !== this.#asked?.steps) {
      this.#asked = { steps, atMs: performance.now() };
      this.worker.postMessage({ supervision: "step" } satisfies Supervision);
    }
    return performance.now() - this.#asked.atMs;
  }

  /** V8's heap and the buffers that it owns. Native memory cannot be told apart by thread. */
  async memory(): Promise<{ heapBytes: number } | undefined> {
    if (this.#isEnding) return undefined;
    Atomics.store(this.#shared, HEAP_KIB, 0);
    this.worker.postMessage({ supervision: "measure" } satisfies Supervision);
    const endMs = performance.now() + MEASURE_MS;
    while (performance.now() < endMs) {
      await new Promise((wake) => setTimeout(wake, POLL_MS));
      const kib = Atomics.load(this.#shared, HEAP_KIB);
      if (kib > 0) return { heapBytes: kib * 1024 };
    }
  }

  #closeDescriptors(): void {
    for (const [i, bits] of this.#shared.subarray(DESCRIPTORS).entries()) {
      for (let bit = 0; bits !== 0 && bit < 32; bit++) if (bits & 1 << bit) c.close(i * 32 + bit);
    }
  }
}
