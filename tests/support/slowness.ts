import { existsSync } from "node:fs";

const SCHEDSTAT = "/proc/self/schedstat";

/**
 * How many times as long as on a quiet machine something may take now: 1 there, more where other programs want the
 * processor too. Limits of time in tests are multiplied by it, so that they say something of Lux9 and not of the machine.
 */
export function slowness(): number {
  // `0.20 0.18 0.12 1/80 11206`: averages of runnable tasks, and those of now.
  const [minute, , , now] = Deno.readTextFileSync("/proc/loadavg").split(" ");
  return Math.max(1, Math.max(Number(minute), parseInt(now)) / navigator.hardwareConcurrency, ownSlowness());
}

/** By how long this process has waited for a core. The load does not show a low priority, or a container's quota. */
function ownSlowness(): number {
  if (!existsSync(SCHEDSTAT)) return 1;
  const [ranNs, waitedNs] = Deno.readTextFileSync(SCHEDSTAT).split(" ").map(Number);
  return ranNs > 0 ? 1 + waitedNs / ranNs : 1;
}

/**
 * Checks a promised time-out: that it ends a wait, or that an answer does not wait for it. `maxMs` is for a quiet machine.
 * A limit on speed belongs in a benchmark instead.
 */
export function assertTook(ms: number, maxMs: number, what: string): void {
  if (ms <= maxMs) return;
  const times = slowness();
  if (ms <= maxMs * times) return;
  throw new Error(
    `${what} took ${ms.toFixed(0)} ms; at most ${maxMs} ms on a quiet machine, ${
      times.toFixed(1)
    } times that now`,
  );
}

/** What a promise gives, or undefined where it takes longer than `ms` on a quiet machine. */
export async function within<T>(ms: number, promise: Promise<T>): Promise<T | undefined> {
  const started = performance.now();
  let timer: ReturnType<typeof setTimeout> | undefined;
  const late = new Promise<undefined>((resolve) => {
    const look = () => {
      const left = ms * slowness() - (performance.now() - started);
      if (left <= 0) resolve(undefined);
      else timer = setTimeout(look, left);
    };
    timer = setTimeout(look, ms);
  });
  try {
    return await Promise.race([promise, late]);
  } finally {
    clearTimeout(timer);
  }
}

/** Waits until something holds, and says how long that took, ms. Throws where it takes longer than `ms` on a quiet machine. */
export async function until(
  what: string | (() => string),
  holds: () => boolean | Promise<boolean>,
  ms = 5000,
): Promise<number> {
  const started = performance.now();
  for (let asked = started; !await holds(); asked = performance.now()) {
    const took = performance.now() - started;
    if (took > ms && took > ms * slowness()) {
      throw new Error(`Not within ${took.toFixed(0)} ms: ${typeof what === "string" ? what : what()}`);
    }
    // A check that runs a command would keep a core busy, and slow down what it waits for. So a long wait asks less often.
    const checkMs = performance.now() - asked;
    await new Promise((done) => setTimeout(done, Math.max(10, Math.min(4 * checkMs, took / 4))));
  }
  return performance.now() - started;
}

/** `until` with a limit that only a hang reaches. By default, the error quotes the source of the condition. */
export async function eventually(
  holds: () => boolean | Promise<boolean>,
  what = String(holds),
): Promise<void> {
  await until(what, holds, 60_000);
}
