import { nextTick } from "node:process";
import { setImmediate } from "node:timers";
import { nap } from "../../../lib/async/nap.ts";
import { c, OPEN, POLLIN } from "../../../os/libc/mod.ts";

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
 * more than a request. So a busy mount stays in this loop, and a thread watches only a quiet one (docs/design/mount.md#the-daemon).
 */
export class Poller {
  /** Counts work under way in Deno's event loop. This thread does not sleep while there is any. */
  elsewhere = 0;
  readonly #sources = new Set<Polled>();
  /** The events that a thread waits for now. */
  #watched: Map<Polled, number> | undefined;
  /** An eventfd that ends that thread's wait. */
  #bell: number | undefined;
  #fds = new Int32Array(new ArrayBuffer(0));
  #isRunning = false;
  #rowSinceMs = 0;
  /** Whether a node runs on this thread: its clients need their turn, and its answers may need the event loop. */
  readonly isShared: boolean;
  /** Whether this thread serves clients on Deno's own sockets, which need their turn beside a busy mount. */
  readonly #hasClients: boolean;
  /** The last request of the kernel has no answer yet. */
  isAnswering = false;
  /** How many sources the last poll(2) found ready. */
  readyCount = 0;

  constructor({ isShared = false, hasClients = false } = {}) {
    this.isShared = isShared;
    this.#hasClients = isShared || hasClients;
  }

  add(source: Polled): void {
    this.#sources.add(source);
    this.#fds = new Int32Array(new ArrayBuffer(8 * this.#sources.size));
    this.wake();
  }

  delete(source: Polled): void {
    this.#sources.delete(source);
    // The thread's poll(2) would keep the file open.
    if (this.#watched?.delete(source)) this.#ring();
    else if (this.#watched === undefined) this.#dropBell();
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
    const sources = [...this.#sources];
    const fds = this.#fds;
    for (let i = 0; i < sources.length; i++) {
      fds[2 * i] = sources[i].fd;
      fds[2 * i + 1] = sources[i].prepare(false);
    }
    if (performance.now() - this.#rowSinceMs > ROW_MS_MAX) {
      // Only a nap lets the runtime look at its sockets.
      this.#hasClients ? nap().then(this.#resume) : setImmediate(this.#resume);
      return;
    }
    const needsLoop = this.elsewhere > 0 || this.isShared && this.isAnswering;
    this.readyCount = c.poll(fds, sources.length, needsLoop ? 0 : LINGER_MS);
    if (this.readyCount <= 0) {
      this.#isRunning = false;
      return this.#rest();
    }
    for (let i = 0; i < sources.length; i++) if (fds[2 * i + 1] >>> 16) sources[i].ready();
    this.#next();
  };

  /** Leaves the waiting to a thread. One waits for all descriptors, since Deno has only a few dozen for blocking calls. */
  #rest(): void {
    const watched = this.#watched;
    if (watched === undefined) {
      this.#watch();
      return;
    }
    const missing = [...this.#sources].filter((source) => source.prepare(true) !== watched.get(source));
    if (missing.length > 0) this.#ring();
  }

  async #watch(): Promise<void> {
    while (!this.#isRunning && this.#sources.size > 0) {
      const bell = this.#bell ??= c.eventfd(0, OPEN.CLOEXEC | OPEN.NONBLOCK);
      const watched = this.#watched = new Map([...this.#sources].map((source) => [source, 0]));
      // Preparing may close a source, which takes it out of the map.
      for (const source of watched.keys()) {
        const events = source.prepare(true);
        if (watched.has(source)) watched.set(source, events);
      }
      const fds = new Int32Array(new ArrayBuffer(8 * (watched.size + 1)));
      fds.set([bell, POLLIN, ...[...watched].flatMap(([{ fd }, events]) => [fd, events])]);
      // Without a descriptor for the bell, the thread looks up by itself.
      await c.pollInThread(fds, watched.size + 1, bell < 0 ? ROW_MS_MAX : -1);
      this.#watched = undefined;
      if (fds[1] >>> 16) c.read(bell, new BigUint64Array(1), 8);
      if (fds.some((word, i) => i > 1 && i % 2 === 1 && word >>> 16)) this.wake();
    }
    this.#dropBell();
  }

  #ring(): void {
    c.write(this.#bell!, BigUint64Array.of(1n), 8);
  }

  #dropBell(): void {
    if (this.#sources.size > 0 || this.#bell === undefined) return;
    c.close(this.#bell);
    this.#bell = undefined;
  }
}
