/** Timers run in their order, and without waiting: nothing outside can change meanwhile. */
import { host, STDERR } from "./host.ts";

interface Timer {
  dueMs: number;
  readonly delayMs: number;
  readonly everyMs: number | undefined;
  isCleared?: boolean;
  run(): void;
  /** Whether it keeps the script running after its result. */
  hasRef: boolean;
}

/** How often repeating timers, and those that are set after the result, may fire then. Node has no such limit, and never ends with an endless timer. */
const LATE_TIMERS_MAX = 100;

const timers = new Map<number, Timer>();
const clock = performance;
let nowMs = 0;
let lastId = 0;

/** As in Node, a timer is an object that converts to its number. */
class Timeout {
  readonly #id: number;
  readonly #timer: Timer;

  constructor(timer: Timer) {
    timers.set(this.#id = ++lastId, this.#timer = timer);
  }

  ref(): this {
    this.#timer.hasRef = true;
    return this;
  }

  unref(): this {
    this.#timer.hasRef = false;
    return this;
  }

  refresh(): this {
    this.#timer.dueMs = nowMs + this.#timer.delayMs;
    if (!this.#timer.isCleared) timers.set(this.#id, this.#timer);
    return this;
  }

  hasRef(): boolean {
    return this.#timer.hasRef;
  }

  [Symbol.toPrimitive](): number {
    return this.#id;
  }
}

function setter(repeats: boolean, msMin = 1) {
  return (callback: (...args: unknown[]) => void, delay = 0, ...args: unknown[]): Timeout => {
    if (typeof callback !== "function") throw new TypeError("A timer needs a function");
    const ms = Math.max(msMin, delay < 2 ** 31 ? Math.trunc(delay) : 0);
    return new Timeout({
      dueMs: nowMs + ms,
      delayMs: ms,
      everyMs: repeats ? ms : undefined,
      run: () => callback(...args),
      hasRef: true,
    });
  };
}

function clear(timeout: unknown): void {
  const timer = timers.get(Number(timeout));
  if (timer) timer.isCleared = true;
  timers.delete(Number(timeout));
}

export const TIMERS = {
  setTimeout: setter(false),
  setInterval: setter(true),
  clearTimeout: clear,
  clearInterval: clear,
  setImmediate: (callback: () => void, ...args: unknown[]): Timeout => setter(false, 0)(callback, 0, ...args),
  clearImmediate: clear,
  performance: { timeOrigin: clock.timeOrigin, now: (): number => clock.now() + nowMs },
};

/** False if there is none. */
export function runNextTimer(): boolean {
  if (timers.size === 0) return false;
  const [id, timer] = nextTimer();
  host.skip(nowMs = timer.dueMs);
  if (timer.everyMs === undefined) timers.delete(id);
  else timer.dueMs += timer.everyMs;
  timer.run();
  return true;
}

/** Runs the timers that are left after the result, since a package may throw its error from one. `settle` follows each. */
export function runLateTimers(settle: () => void): void {
  const lastOfResult = lastId;
  const mayBeEndless = ([id, { everyMs }]: [number, Timer]) => id > lastOfResult || everyMs !== undefined;
  let hasDropped = false;
  for (let fired = 0; timers.size > 0 && timers.values().some(({ hasRef }) => hasRef); settle()) {
    const next = nextTimer();
    if (!mayBeEndless(next) || ++fired <= LATE_TIMERS_MAX) runNextTimer();
    else hasDropped = timers.delete(next[0]);
  }
  if (!hasDropped) return;
  host.write(
    STDERR,
    `Notice: The script's timers fired ${LATE_TIMERS_MAX} times after its result, and the rest were dropped ` +
      "with any error that they would throw. Clear them, await them, or call their unref()\n",
  );
}

function nextTimer(): [number, Timer] {
  return timers.entries().reduce((first, one) => one[1].dueMs < first[1].dueMs ? one : first);
}
