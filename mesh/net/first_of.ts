import { Errno, NineError } from "../../os/mod.ts";

/**
 * Tries all of them, each some time after the one before it or at once when that has failed, and returns what the first one
 * gives that succeeds (as RFC 8305 does with addresses). The others are aborted, and what they give all the same goes to `drop`.
 * Where all fail, it throws the first answer that somebody gave, else what the first one threw.
 */
export async function firstOf<T, R>(
  candidates: readonly T[],
  attempt: (candidate: T, signal: AbortSignal) => Promise<R>,
  options: { readonly staggerMs: number; readonly signal: AbortSignal; drop(result: R): void },
): Promise<R> {
  const { staggerMs, drop } = options;
  const aborter = new AbortController();
  const signal = AbortSignal.any([options.signal, aborter.signal]);
  const { promise, resolve, reject } = Promise.withResolvers<R>();
  const failures: unknown[] = [];
  let next = 0;
  let isDone = false;
  let timer: ReturnType<typeof setTimeout> | undefined;
  const start = () => {
    clearTimeout(timer);
    if (isDone || next >= candidates.length) return;
    const place = next++;
    if (next < candidates.length) timer = setTimeout(start, staggerMs);
    attempt(candidates[place], signal).then((result) => {
      if (isDone) return drop(result);
      isDone = true;
      resolve(result);
    }, (thrown) => {
      failures[place] = thrown;
      if (Object.keys(failures).length === candidates.length) reject(failures.find(isAnswer) ?? failures[0]);
      else start();
    });
  };
  start();
  try {
    return await promise;
  } finally {
    isDone = true;
    clearTimeout(timer);
    aborter.abort();
  }
}

/** Whoever says no tells more than who cannot be reached. */
function isAnswer(thrown: unknown): boolean {
  return thrown instanceof NineError && thrown.errno !== Errno.EHOSTUNREACH;
}
