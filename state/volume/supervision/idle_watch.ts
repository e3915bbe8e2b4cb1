import type { StateWorker } from "./state_worker.ts";

/** The idle time before the Worker exits. */
const REST_MS = 30_000;
/**
 * The same after a change that other copies follow. People save every minute or two, and a Worker's start on each node would
 * delay every such change.
 */
const FOLLOWED_REST_MS = 5 * 60_000;
/** The shortest interval between two checks for idleness. */
const BUSY_MS = 10;

export interface IdleWatchOptions {
  readonly state: StateWorker;
  /** Idle time in milliseconds before the Worker exits. Infinity means never. */
  readonly restMs: number | undefined;
  /** Whether other copies wait for the changes of this one. */
  isFollowed(): boolean;
  isBusy(): boolean;
}

/** Tells the Worker to exit once it has been idle for long enough. */
export class IdleWatch {
  readonly #options: IdleWatchOptions;
  #timer: ReturnType<typeof setTimeout> | undefined;
  /** The time at which the Worker became idle. */
  #idleMs = performance.now();
  #changedMs = -Infinity;
  #isClosed = false;

  constructor(options: IdleWatchOptions) {
    this.#options = options;
    const { state, restMs, isBusy } = options;
    state.idleSinceMs = () =>
      this.#isClosed || restMs === Infinity || !state.isRunning || isBusy() ? undefined : this.#idleMs;
  }

  /** Restarts the idle time. */
  worked(): void {
    this.#idleMs = performance.now();
  }

  /** A file has changed, here or on another copy. */
  changed(): void {
    this.#changedMs = performance.now();
  }

  watch(): void {
    const { state, restMs = REST_MS, isBusy, isFollowed } = this.#options;
    if (this.#isClosed || this.#timer !== undefined || restMs === Infinity) return;
    const wasBusy = isBusy();
    if (wasBusy) this.worked();
    const staysMs = this.#options.restMs === undefined && isFollowed() ? FOLLOWED_REST_MS : 0;
    const leftMs = Math.max(this.#idleMs + restMs, this.#changedMs + staysMs) - performance.now();
    if (leftMs <= 0 && !wasBusy) return state.rest();
    this.#timer = setTimeout(() => {
      this.#timer = undefined;
      if (state.isRunning) this.watch();
    }, Math.max(leftMs, BUSY_MS));
  }

  close(): void {
    this.#isClosed = true;
    clearTimeout(this.#timer);
  }
}
