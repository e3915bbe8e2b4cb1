import type { MaybePromise, RequestContext } from "../../9p/mod.ts";
import type { Contents } from "./contents.ts";
import type { VolumeStore } from "./store.ts";

/** Files up to this size may be written while the cache is full. */
export const SMALL_FILE_BYTES = 64 * 1024;

/**
 * Fetched bytes are read at once, unless a small cache evicts them first. If a read still fails after this many fetches, more waiting will not help.
 */
const TRIES_MAX = 16;
/** A change re-cuts the contents around it, and hardly ever farther than this. */
const AROUND_BYTES = 1024 * 1024;

export interface FailedRead {
  /** The settled version, whose chunks may be absent. */
  content(): Uint8Array | null | undefined;
  readonly offset: number;
  readonly count: number;
  read(into: Uint8Array): number;
}

/**
 * Retries a read that failed with `thrown`, after fetching the absent chunks from other replicas. Rethrows at
 * once if none is absent.
 */
export function readAfterFetch(
  store: VolumeStore,
  failed: FailedRead,
  thrown: unknown,
  call: RequestContext,
): Promise<Uint8Array> {
  const content = store.thin.isOn && failed.content();
  // A small or newly written file can share chunks with a file of a thin folder.
  const takingBack = content && store.thin.takeBack(content, call.signal);
  if (takingBack) return takingBack.then(() => readAgain(store, failed, call));
  if (!isAbsent(store, failed)) throw thrown;
  return read(store, failed, thrown, call.signal);
}

function readAgain(store: VolumeStore, failed: FailedRead, call: RequestContext): MaybePromise<Uint8Array> {
  const into = new Uint8Array(failed.count);
  try {
    return into.subarray(0, failed.read(into));
  } catch (thrown) {
    return read(store, failed, thrown, call.signal);
  }
}

async function read(
  store: VolumeStore,
  failed: FailedRead,
  thrown: unknown,
  signal: AbortSignal,
): Promise<Uint8Array> {
  const { content, offset, count } = failed;
  for (let tries = 0; tries < TRIES_MAX && isAbsent(store, failed); tries++) {
    await store.fetch(content()!, offset, offset + count, signal);
    const into = new Uint8Array(count);
    try {
      return into.subarray(0, failed.read(into));
    } catch (again) {
      thrown = again;
    }
  }
  throw thrown;
}

function isAbsent(store: VolumeStore, { content, offset, count }: FailedRead): boolean {
  if (!store.hasAbsent) return false;
  const stored = content();
  return !!stored && store.lacks(stored, offset, offset + count);
}

/**
 * Fetches the absent chunks around a write or truncation, which settling will need. A file that is
 * only in a thin folder is copied into the volume first. Undefined if there is nothing to wait for.
 */
export function fetchAround(
  store: VolumeStore,
  contents: Contents,
  [start, end]: readonly [number, number],
  call: RequestContext,
): Promise<void> | undefined {
  // Most volumes have no absent chunks, and most files are new.
  if (!store.hasAbsent && !store.thin.isOn) return undefined;
  const content = contents.settledContent(store);
  if (content === null || contents.isRewritten) return undefined;
  const takingBack = store.thin.isOn && store.thin.takeBack(content, call.signal);
  if (takingBack) return takingBack;
  const from = Math.max(0, Math.min(start, contents.size) - AROUND_BYTES);
  const to = end + AROUND_BYTES;
  return store.lacks(content, from, to, true) ? store.fetch(content, from, to, call.signal, true) : undefined;
}

/**
 * A promise that a write must wait for before it asks again. After a fetch it no longer waits for room: a small cache
 * would make that by evicting the fetched chunks, without end.
 */
export function readyToWrite(
  store: VolumeStore,
  contents: Contents,
  range: readonly [number, number],
  writer: { readonly call: RequestContext; hasFetched: boolean },
): Promise<void> | undefined {
  const isSmall = Math.max(contents.size, range[1]) <= SMALL_FILE_BYTES;
  const waits = store.behind() ??
    (writer.hasFetched ? undefined : store.cache.roomToWrite(writer.call, isSmall));
  if (waits !== undefined) return waits;
  const fetched = fetchAround(store, contents, range, writer.call);
  writer.hasFetched ||= fetched !== undefined;
  return fetched;
}
