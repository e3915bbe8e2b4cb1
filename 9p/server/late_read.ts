/**
 * A read of a stream or generated file may consume what it returns. So a flush waits for such a read, and the bytes of one
 * that ends even later go to the next read of the same open file.
 */
import { orAborted } from "../../lib/async/or_aborted.ts";
import { Errno, errnoOf } from "../../os/mod.ts";

/** How long a flush waits for a server that does not end the read. Until then its client cannot be killed (rule R31). */
export const FLUSHED_READ_MS = 500;

/** A read whose client has stopped waiting. */
export interface LateRead {
  readonly offset: number;
  /** Undefined if the read was cancelled after all. */
  readonly data: Promise<Uint8Array | undefined>;
}

interface OpenFile {
  lateRead?: LateRead | undefined;
}

/** Whether this is how a server ends a request whose signal was aborted. */
export function isCancellation(thrown: unknown): boolean {
  return !(thrown instanceof Error) || thrown.name === "AbortError" || errnoOf(thrown) === Errno.EINTR;
}

/** Keeps the outcome of a read for `readAfterLate`. */
export function keepLateRead(file: OpenFile, { offset, data }: LateRead): void {
  // A copy, since the bytes may lie in a buffer that is used again.
  const kept = data.then(
    (bytes) => bytes && new Uint8Array(bytes),
    (thrown) => isCancellation(thrown) ? undefined : Promise.reject(thrown),
  );
  // There may be no next read to take the error.
  kept.catch(() => {});
  file.lateRead ??= { offset, data: kept };
}

/** Reads from a file that has a late read. Calls `read` only if that one was cancelled, or was for another offset. */
export async function readAfterLate(
  file: OpenFile,
  { offset, count }: { offset: number; count: number },
  signal: AbortSignal,
  read: (into: Uint8Array) => number | Promise<Uint8Array>,
): Promise<Uint8Array> {
  for (let late = file.lateRead; late?.offset === offset; late = file.lateRead) {
    const [outcome] = await orAborted(Promise.allSettled([late.data]), signal);
    // Another read has taken it.
    if (file.lateRead !== late) continue;
    file.lateRead = undefined;
    if (outcome.status === "rejected") throw outcome.reason;
    const bytes = outcome.value;
    if (!bytes) break;
    if (bytes.length > count) {
      file.lateRead = { offset: offset + count, data: Promise.resolve(bytes.subarray(count)) };
    }
    return bytes.subarray(0, count);
  }
  file.lateRead = undefined;
  signal.throwIfAborted();
  const into = new Uint8Array(count);
  const result = await read(into);
  return typeof result === "number" ? into.subarray(0, result) : result;
}
