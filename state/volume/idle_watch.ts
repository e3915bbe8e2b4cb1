import type { StateWorker } from "./state_worker.ts";

/** The idle time before the Worker exits. */
const REST_MS = 30_000;
/** The shortest interval between two checks for idleness. */
const BUSY_MS = 10;

export interface IdleWatchOptions {
  readonly state: StateWorker;
  /** Idle time in milliseconds before the Worker exits. The default is 30 s; Infinity means never. */
  readonly restMs: number | undefined;
  isBusy(): boolean;
}

/** Tells the Worker to exit once it has been idle for long enough. */
export class IdleWatch {
  readonly #options: IdleWatchOptions;
  #timer: ReturnType<typeof setTimeout> | undefined;
  /** The time at which the Worker became idle. */
  #idleMs = performance.now();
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

  watch(): void {
    const { state, restMs = REST_MS, isBusy } = this.#options;
    if (this.#isClosed || this.#timer !== undefined || restMs === Infinity) return;
    const wasBusy = isBusy();
    if (wasBusy) this.worked();
    const leftMs = this.#idleMs + restMs - performance.now();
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
