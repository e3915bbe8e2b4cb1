/** Timers run in their order, and without waiting: nothing outside can change meanwhile. */
import { host } from "./host.ts";

interface Timer {
  dueMs: number;
  readonly everyMs: number | undefined;
  run(): void;
}

const timers = new Map<number, Timer>();
const clock = performance;
let nowMs = 0;
let lastId = 0;

function setter(repeats: boolean, msMin = 1) {
  return (callback: (...args: unknown[]) => void, delay = 0, ...args: unknown[]): number => {
    if (typeof callback !== "function") throw new TypeError("A timer needs a function");
    const ms = Math.max(msMin, delay < 2 ** 31 ? Math.trunc(delay) : 0);
    timers.set(++lastId, {
      dueMs: nowMs + ms,
      everyMs: repeats ? ms : undefined,
      run: () => callback(...args),
    });
    return lastId;
  };
}

const clear = (id: number): void => void timers.delete(id);

export const TIMERS = {
  setTimeout: setter(false),
  setInterval: setter(true),
  clearTimeout: clear,
  clearInterval: clear,
  setImmediate: (callback: () => void, ...args: unknown[]): number => setter(false, 0)(callback, 0, ...args),
  clearImmediate: clear,
  performance: { timeOrigin: clock.timeOrigin, now: (): number => clock.now() + nowMs },
};

/** False if there is none. */
export function runNextTimer(): boolean {
  if (timers.size === 0) return false;
  const [id, timer] = timers.entries().reduce((first, one) => one[1].dueMs < first[1].dueMs ? one : first);
  host.skip(nowMs = timer.dueMs);
  if (timer.everyMs === undefined) timers.delete(id);
  else timer.dueMs += timer.everyMs;
  timer.run();
  return true;
}
