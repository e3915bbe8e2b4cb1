import { within } from "../../../lib/async/pause.ts";
import { STALL_MS } from "../../../lib/stages/mod.ts";
import { NineError } from "../../../os/mod.ts";

/** A command gives a vault that has already stalled this long, since the user may just have removed the cause. */
const GRACE_MS = 10_000;
const LOOK_MS = 500;

const NO_ANSWER = `The vault has not answered for more than ${STALL_MS / 1000} s: ` +
  "check its disk, network share or server. The node continues by itself when it answers";

export interface WatchOptions {
  /** The error if this call stalls. */
  readonly reason?: string;
  readonly stallMs?: number;
  /** When the call last moved bytes, by `performance.now()`. A long transfer on a slow link is no stall. */
  movedMs?(): number | undefined;
}

/**
 * Notices that calls on a vault make no progress. It cancels none of them: a blocked system call cannot be cancelled, and
 * an upload that is merely slow must still end.
 */
export class Watchdog {
  readonly #calls = new Set<WatchOptions>();
  #movedMs = 0;

  /** When a call last ended, or began while no other was running. */
  get movedMs(): number {
    return this.#movedMs;
  }

  /** Why the running calls have stalled; undefined if they have not. */
  get stall(): string | undefined {
    const calls = [...this.#calls];
    const movedMs = Math.max(this.#movedMs, ...calls.map((call) => call.movedMs?.() ?? 0));
    const silentMs = performance.now() - movedMs;
    const stalled = calls.find(({ stallMs = STALL_MS }) => silentMs > stallMs);
    return stalled && (stalled.reason ?? NO_ANSWER);
  }

  async watch<T>(work: Promise<T>, options: WatchOptions = {}): Promise<T> {
    const call = { ...options };
    if (this.#calls.size === 0) this.#movedMs = performance.now();
    this.#calls.add(call);
    try {
      return await work;
    } finally {
      this.#calls.delete(call);
      this.#movedMs = performance.now();
    }
  }

  /** Waits for work that needs the vault. Throws ETIMEDOUT once the vault has stalled, while the work goes on. */
  async orStalled<T>(work: Promise<T>, graceMs: number = GRACE_MS): Promise<T> {
    const ended = Promise.allSettled([work]);
    for (let waitMs = graceMs; !await within(waitMs, ended); waitMs = LOOK_MS) {
      const { stall } = this;
      if (stall !== undefined) throw new NineError("ETIMEDOUT", stall);
    }
    return await work;
  }
}
