import { Errno, NineError } from "../../os/mod.ts";
import { onAbort } from "./or_aborted.ts";

/**
 * Races attempts as RFC 8305 does with addresses: each starts `staggerMs` after the one before, or as soon as one fails.
 * Returns the first success and aborts the others; their late streams are closed. If all fail, throws the first refusal,
 * or else the first attempt's error.
 */
export async function firstOf<T extends { close(): void }>(
  attempts: readonly ((signal: AbortSignal) => Promise<T>)[],
  staggerMs: number,
  outer: AbortSignal,
): Promise<T> {
  const aborter = new AbortController();
  const { signal } = aborter;
  using _listener = onAbort(outer, () => aborter.abort(outer.reason));
  const { promise, resolve, reject } = Promise.withResolvers<T>();
  const failures: unknown[] = [];
  let next = 0;
  let isDone = false;
  let timer: ReturnType<typeof setTimeout> | undefined;
  const start = () => {
    clearTimeout(timer);
    if (isDone || next >= attempts.length) return;
    const place = next++;
    if (next < attempts.length) timer = setTimeout(start, staggerMs);
    attempts[place](signal).then((stream) => {
      if (isDone) return stream.close();
      isDone = true;
      resolve(stream);
    }, (thrown) => {
      failures[place] = thrown;
      if (Object.keys(failures).length === attempts.length) reject(failures.find(isAnswer) ?? failures[0]);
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
