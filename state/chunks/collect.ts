import { isSameId } from "./chunk_id.ts";
import type { PackContents, PlacedChunk } from "./chunk_index.ts";
import type { PackWriter } from "./packs.ts";
import type { ChunkStore } from "./chunk_store.ts";

/**
 * The result of collecting one pack. Garbage collection is crash-safe at every step if it keeps this order:
 *
 * 1. `copyLive` copies the live chunks to the current pack. The index is unchanged, so a crash leaves
 *    only dead bytes.
 * 2. `packs.sync`, then one index transaction that sets the new places and deletes the dead chunks.
 * 3. Once that is durable, `packs.remove`. After a crash before this step, `orphanPacks` finds the pack
 *    at the next start.
 *
 * No content may be built between marking the live chunks and the transaction, because `put` reuses stored
 * chunks.
 */
export interface Collected {
  /** The live chunks, at their new places. */
  readonly moved: PlacedChunk[];
  /** The dead chunks, to be deleted from the index. There may be millions, so they are listed lazily. */
  readonly dead: Iterable<PlacedChunk>;
  /** Live chunks that are damaged. They are not moved, so the pack must be kept. */
  readonly damaged: { readonly chunk: PlacedChunk; readonly reason: string }[];
}

/** The total size of a pack's live chunks. `packs.bytes` gives the size of the whole pack. */
export function liveBytes(contents: PackContents, pack: number, isLive: (id: Uint8Array) => boolean): number {
  let bytes = 0;
  for (const { id, length } of contents.inPack(pack)) if (isLive(id)) bytes += length;
  return bytes;
}

/**
 * Copies the live chunks of a pack to the current pack, in order of offset. `pack` must not be the current
 * one.
 */
export function copyLive(
  store: ChunkStore,
  contents: PackContents,
  pack: number,
  isLive: (id: Uint8Array) => boolean,
): Collected {
  const chunks: PlacedChunk[] = [];
  for (const chunk of contents.inPack(pack)) if (isLive(chunk.id)) chunks.push(chunk);
  chunks.sort((a, b) => a.offset - b.offset);
  const dead = {
    *[Symbol.iterator]() {
      for (const chunk of contents.inPack(pack)) if (!isLive(chunk.id)) yield chunk;
    },
  };
  const collected: Collected = { moved: [], dead, damaged: [] };
  for (const chunk of chunks) {
    const bytes = new Uint8Array(chunk.length);
    const reason = damageOf(store, chunk, bytes);
    if (reason !== undefined) {
      collected.damaged.push({ chunk, reason });
      continue;
    }
    collected.moved.push({ id: chunk.id, ...store.append(chunk.id, bytes), keyId: chunk.keyId });
  }
  return collected;
}

/** The packs that hold no indexed chunk, apart from the current one. A crash can leave such packs. */
export function orphanPacks(packs: PackWriter, contents: PackContents): number[] {
  return packs.list().filter((pack) => pack !== packs.current && isEmpty(contents.inPack(pack)));
}

/** The ranges of a pack in which the index has no chunk, in order. */
export function unusedRanges(
  packs: PackWriter,
  contents: PackContents,
  pack: number,
): { offset: number; length: number }[] {
  const used = Array.from(contents.inPack(pack), ({ offset, length }) => ({ offset, length }));
  used.sort((a, b) => a.offset - b.offset).push({ offset: packs.bytes(pack), length: 0 });
  const unused = [];
  let end = 0;
  for (const { offset, length } of used) {
    if (offset > end) unused.push({ offset: end, length: offset - end });
    end = Math.max(end, offset + length);
  }
  return unused;
}

function damageOf(
  store: ChunkStore,
  { id, pack, offset, keyId }: PlacedChunk,
  into: Uint8Array,
): string | undefined {
  try {
    store.packs.read(pack, offset, into);
  } catch (thrown) {
    return thrown instanceof Error ? thrown.message : String(thrown);
  }
  // The id is a hash of the plaintext, so only a holder of the key can verify an encrypted chunk.
  if (keyId !== 0 || isSameId(store.idOf(into), id)) return undefined;
  return `Chunk ${id.toHex()} is damaged: the ${into.length} bytes at ${offset} of ${
    store.packs.path(pack)
  } are not the ones that were written`;
}

function isEmpty(things: Iterable<unknown>): boolean {
  for (const _ of things) return false;
  return true;
}
