/** Timers run in their order, and without waiting: nothing outside can change meanwhile. */
interface Timer {
  dueMs: number;
  readonly everyMs: number | undefined;
  run(): void;
}

const timers = new Map<number, Timer>();
let nowMs = 0;
let lastId = 0;

function setter(repeats: boolean) {
  return (callback: (...args: unknown[]) => void, delay = 0, ...args: unknown[]): number => {
    const ms = Math.max(1, Number(delay) || 0);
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
};

/** False if there is none. */
export function runNextTimer(): boolean {
  if (timers.size === 0) return false;
  const [id, timer] = timers.entries().reduce((first, one) => one[1].dueMs < first[1].dueMs ? one : first);
  nowMs = timer.dueMs;
  if (timer.everyMs === undefined) timers.delete(id);
  else timer.dueMs += timer.everyMs;
  timer.run();
  return true;
}
