/** Calls the listener when the signal aborts, or at once if it has. Disposing of the result ends the listening. */
export function onAbort(signal: AbortSignal | undefined, listener: () => void): Disposable {
  if (signal?.aborted) listener();
  else signal?.addEventListener("abort", listener, { once: true });
  return { [Symbol.dispose]: () => signal?.removeEventListener("abort", listener) };
}

/** One caller's abort ends its waiting, not what it waits for: others may still want that. */
export async function orAborted<T>(promise: Promise<T>, signal: AbortSignal | undefined): Promise<T> {
  if (!signal) return await promise;
  const { promise: aborted, reject } = Promise.withResolvers<never>();
  using _listener = onAbort(signal, () => reject(signal.reason));
  // The race also listens to `promise` after an abort: its later rejection would else be unhandled.
  return await Promise.race([aborted, promise]);
}
