/** A backup's dealings with the contents that its replica does not have. */
import { fetchesByItself } from "../../lib/contents/mod.ts";
import { Slice } from "../../lib/async/turns.ts";
import { decodeDescriptor } from "../../state/chunks/mod.ts";
import type { VolumeStore } from "../../state/volume/mod.ts";
import { type Head, LACKING_MAX } from "./head/mod.ts";
import type { JobHost } from "./job/mod.ts";

/** Few enough to cross a slow link before a fetch times out. */
const PASSED_AT_ONCE = 32;
const SLOW_FAILURE_MS = 2000;
const BRIEF_WAIT_MS = 2 * SLOW_FAILURE_MS;
const FILES_AT_ONCE = 500;

export function hasAllContents({ index, thin, mode }: VolumeStore): boolean {
  return fetchesByItself(mode) && index.lacking() === 0 && thin.away().length === 0;
}

/**
 * For one update. It waits only once for a source that is away. After that it takes only contents that come quickly, as from a
 * thin folder, and at the next delay it stores the rest without them.
 */
export function passFrom(store: VolumeStore, signal: AbortSignal): JobHost["pass"] {
  let hasWaited = false;
  let isGivenUp = false;
  return async (ids) => {
    const found: (Uint8Array | undefined)[] = [];
    while (found.length < ids.length && !isGivenUp) {
      const some = ids.slice(found.length, found.length + PASSED_AT_ONCE);
      await store.thin.awaitFetched(some, signal);
      const beganMs = performance.now();
      const limit = hasWaited ? AbortSignal.any([signal, AbortSignal.timeout(BRIEF_WAIT_MS)]) : signal;
      const { chunks, failure } = await store.pass(some, limit);
      found.push(...chunks);
      if (failure === undefined || performance.now() - beganMs <= SLOW_FAILURE_MS) continue;
      isGivenUp = hasWaited;
      hasWaited = true;
    }
    return found;
  };
}

/** Whether the contents that a vault lacks after an update are only history. A node that only reads has offered it none. */
export async function lacksOnlyHistory(
  store: VolumeStore,
  lacking: Head["lacking"],
  { wasReadOnly }: { wasReadOnly: boolean },
): Promise<boolean> {
  const { thin, cache, contents } = store;
  // The replica believes that it has these, so the file or the disk of a thin folder was missing.
  const isUnread = (piece: Head["lacking"][number]) =>
    contents.lacking({ ...piece, id: Uint8Array.fromHex(piece.id) }).next().done;
  const hasUnread = thin.isOn && (thin.away().length > 0 || lacking.some(isUnread));
  const hasOfferedStored = !wasReadOnly && !hasUnread;
  if (hasOfferedStored && !store.hasAbsent) return true;
  const isListFull = lacking.length >= LACKING_MAX;
  if (isListFull && (cache.isBounded || !hasOfferedStored)) return false;
  // A cache or a thin folder may lack a current file that the vault has got earlier, so there the vault's list decides.
  const ids = new Set(lacking.map(({ id }) => id));
  const isListed = (content: Uint8Array) =>
    contents.ids(decodeDescriptor(content)).some((id) => ids.has(id.toHex()));
  const isLacking = (content: Uint8Array, size: number): boolean => {
    if (cache.isBounded) return isListed(content);
    // Without its lists of chunks, a file cannot be looked up in the vault's list.
    if (thin.isOn && !isListFull) return isListed(content) || store.lacks(content, 0, 0, true);
    return store.lacks(content, 0, size) || wasReadOnly && isListed(content);
  };
  const slice = new Slice();
  for (let after = 0;;) {
    const rows = store.index.nodesAfter(after, FILES_AT_ONCE);
    for (const { nlink, content, size } of rows) {
      if (nlink > 0 && content !== null && isLacking(content, size)) return false;
      await slice.yieldIfDue();
    }
    if (rows.length < FILES_AT_ONCE) return true;
    after = rows.at(-1)!.ino;
  }
}
