import { nextTick } from "node:process";
import { setImmediate } from "node:timers";
import { nap } from "../../../lib/time/nap.ts";
import { c } from "../../../os/libc/mod.ts";

export const POLLIN = 1;
export const POLLOUT = 4;

/** How long this thread sleeps itself, before it leaves the waiting to other threads, ms. */
const LINGER_MS = 1;
/** Timers and signals have their turn after this time, ms. */
const ROW_MS_MAX = 5;

/** A non-blocking descriptor. */
export interface Polled {
  readonly fd: number;
  /** Called before each wait, which `isLong` or ends within a millisecond. Returns the events of poll(2) to wait for. */
  prepare(isLong: boolean): number;
  /** One of them has come, or an error. */
  ready(): void;
}

/**
 * Waits for the kernel and the server in one poll(2). Deno's event loop cannot watch a descriptor of ours, and a turn of it costs
 * more than a request. So a busy mount stays in this loop, and threads watch only a quiet one (decision 34).
 */
export class Poller {
  /** Counts work under way in Deno's event loop. This thread does not sleep while there is any. */
  elsewhere = 0;
  /** For each descriptor, the `struct pollfd`s that threads wait with, by their events. */
  readonly #sources = new Map<Polled, Map<number, Int32Array>>();
  #fds = new Int32Array(new ArrayBuffer(0));
  #isRunning = false;
  #rowSinceMs = 0;
  /** Whether a node runs on this thread: its clients need their turn, and its answers may need the event loop. */
  readonly isShared: boolean;
  /** The last request of the kernel has no answer yet. */
  isAnswering = false;

  constructor({ isShared = false } = {}) {
    this.isShared = isShared;
  }

  add(source: Polled): void {
    this.#sources.set(source, new Map());
    this.#fds = new Int32Array(new ArrayBuffer(8 * this.#sources.size));
    this.wake();
  }

  delete(source: Polled): void {
    this.#sources.delete(source);
  }

  /** Call it when a source has something to send, or wants other events. */
  wake(): void {
    if (this.#isRunning) return;
    this.#isRunning = true;
    this.#rowSinceMs = performance.now();
    this.#next();
  }

  /** A tick that a microtask queues runs when no microtask is left: all that can be sent is known by then. */
  #next(): void {
    Promise.resolve(this.#step).then(nextTick);
  }

  readonly #resume = (): void => {
    this.#rowSinceMs = performance.now();
    this.#step();
  };

  readonly #step = (): void => {
    const sources = [...this.#sources.keys()];
    const fds = this.#fds;
    for (let i = 0; i < sources.length; i++) {
      fds[2 * i] = sources[i].fd;
      fds[2 * i + 1] = sources[i].prepare(false);
    }
    if (performance.now() - this.#rowSinceMs > ROW_MS_MAX) {
      // Only a nap lets the runtime look at its sockets.
      return void (this.isShared ? nap().then(this.#resume) : setImmediate(this.#resume));
    }
    const needsLoop = this.elsewhere > 0 || this.isShared && this.isAnswering;
    if (c.poll(fds, sources.length, needsLoop ? 0 : LINGER_MS) <= 0) {
      this.#isRunning = false;
      return sources.forEach((source) => this.#watch(source, source.prepare(true)));
    }
    for (let i = 0; i < sources.length; i++) if (fds[2 * i + 1] >>> 16) sources[i].ready();
    this.#next();
  };

  async #watch(source: Polled, events: number): Promise<void> {
    const watches = this.#sources.get(source);
    if (!watches || watches.has(events)) return;
    const pollfd = new Int32Array(new ArrayBuffer(8));
    pollfd.set([source.fd, events]);
    watches.set(events, pollfd);
    await c.pollInThread(pollfd, 1, -1);
    watches.delete(pollfd[1] & 0xffff);
    this.wake();
  }
}
