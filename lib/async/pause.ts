import { onAbort } from "./or_aborted.ts";

/** Resolves after that time, or as soon as the signal aborts. It never rejects. */
export async function pause(ms: number, signal?: AbortSignal): Promise<void> {
  if (signal?.aborted) return;
  const over = Promise.withResolvers<void>();
  using _timer = setTimeout(over.resolve, ms);
  using _listener = onAbort(signal, () => over.resolve());
  await over.promise;
}

/** The promise's value, or undefined after that time. The work goes on either way. */
export async function within<T>(ms: number, promise: Promise<T>): Promise<T | undefined> {
  const late = Promise.withResolvers<undefined>();
  using _timer = setTimeout(() => late.resolve(undefined), ms);
  return await Promise.race([promise, late.promise]);
}
