/** Lets the main isolate see that a Worker is stuck in a system call. Such a Worker cannot send a message. */

/** Shared with the Worker. It grows at the start and the end of each call, so it is odd during one. */
export type CallCounter = Int32Array<SharedArrayBuffer>;

const LOOKS_PER_LIMIT = 50;

export function newCallCounter(): CallCounter {
  return new Int32Array(new SharedArrayBuffer(Int32Array.BYTES_PER_ELEMENT));
}

/** For the Worker. Counted calls must not be nested. */
export function countedCall<T>(counter: CallCounter | undefined, call: () => T): T {
  if (counter === undefined) return call();
  Atomics.add(counter, 0, 1);
  try {
    return call();
  } finally {
    Atomics.add(counter, 0, 1);
  }
}

/** Calls `onBlocked` while one call has lasted for more than `limitMs`. Disposing of the result ends the watch. */
export function watchCalls(counter: CallCounter, limitMs: number, onBlocked: () => void): Disposable {
  let last = 0;
  let changedMs = performance.now();
  const timer = setInterval(() => {
    const count = Atomics.load(counter, 0);
    if (count !== last) changedMs = performance.now();
    else if (count % 2 !== 0 && performance.now() - changedMs > limitMs) onBlocked();
    last = count;
  }, limitMs / LOOKS_PER_LIMIT);
  return { [Symbol.dispose]: () => clearInterval(timer) };
}
