import { Errno, NineError } from "../../os/mod.ts";

/**
 * Races attempts as RFC 8305 does with addresses: each starts `staggerMs` after the one before, or as soon as one fails.
 * Returns the first success and aborts the others; their late results go to `drop`. If all fail, throws the first refusal,
 * or else the first attempt's error.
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

/** A refusal says more than a failure to connect. */
function isAnswer(thrown: unknown): boolean {
  return thrown instanceof NineError && thrown.errno !== Errno.EHOSTUNREACH;
}
