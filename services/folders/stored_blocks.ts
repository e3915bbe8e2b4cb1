/** A volume's chunks, seen in the blocks by which folders compare and copy. */
import { setTimeout as sleep } from "node:timers/promises";
import { fetchesByItself } from "../../lib/contents/mod.ts";
import { NineError } from "../../os/mod.ts";
import { Slice } from "../../lib/async/turns.ts";
import { CHUNK_MAX, type Content, decodeDescriptor, type Descriptor } from "../../state/chunks/mod.ts";
import type { VolumeStore } from "../../state/volume/mod.ts";
import type { Piece } from "./sync/block_hashes.ts";
import { BLOCK_BYTES } from "./sync/entry.ts";
import { LONG_BYTES } from "./sync/pending/long_jobs.ts";
import type { AwaitedContents, ChunkAt } from "./sync/tree/tree_access.ts";

/** A crafted list of chunks can have 2^53 entries. */
const CHUNKS_MAX = 4_000_000;
const PIECES_MAX = 128;
/** After this long, the read asks the other nodes itself. */
const ARRIVAL_MS = 10_000;
const LOOK_MS = 50;

export function piecesOf(store: VolumeStore, content: Uint8Array | null, block: number): Piece[] {
  if (content === null) return [];
  try {
    return Array.from(
      leavesOf(store, decodeDescriptor(content), block).take(PIECES_MAX),
      ({ id, size, offset }) => {
        const length = Math.min(offset + size, (block + 1) * BLOCK_BYTES) -
          Math.max(offset, block * BLOCK_BYTES);
        return { length, id: length === size ? id?.slice() : undefined };
      },
    );
  } catch {
    // The read fetches an absent list, or reports a damaged one.
    return [];
  }
}

export async function absentChunks(
  store: VolumeStore,
  content: Uint8Array | null,
  block: number,
  signal: AbortSignal,
): Promise<ChunkAt[] | undefined> {
  if (content === null) return undefined;
  const range = [block * BLOCK_BYTES, (block + 1) * BLOCK_BYTES] as const;
  if (store.thin.isOn ? store.thin.reads.isStored(content, ...range) : !store.lacks(content, ...range)) {
    return undefined;
  }
  const list = () => [...leavesOf(store, decodeDescriptor(content), block).take(PIECES_MAX + 1)];
  const leaves = await Promise.try(list).catch(() => store.fetch(content, 0, 0, signal, true).then(list));
  if (leaves.length > PIECES_MAX || leaves.some(({ id, size }) => id && size > CHUNK_MAX)) return undefined;
  return leaves.flatMap(({ id, size, offset }) => id ? [{ id: id.slice(), length: size, offset }] : []);
}

export async function dataBytes(
  store: VolumeStore,
  content: Uint8Array | undefined,
  signal: AbortSignal,
): Promise<number> {
  if (content === undefined) return Infinity;
  const descriptor = decodeDescriptor(content);
  const slice = new Slice();
  const count = async () => {
    let bytes = 0;
    for (let block = 0; block * BLOCK_BYTES < descriptor.size; block++) {
      if (leavesOf(store, descriptor, block).some(({ id }) => id)) bytes += BLOCK_BYTES;
      await slice.yieldIfDue();
      signal.throwIfAborted();
    }
    return bytes;
  };
  // The lists may have to be fetched first.
  return await count().catch(() => store.fetch(content, 0, 0, signal, true).then(count)).catch(() =>
    Infinity
  );
}

/** The chunks and holes that reach into a block. */
function* leavesOf(
  store: VolumeStore,
  { id, depth, size }: Descriptor,
  block: number,
  offset = 0,
): Generator<{ id: Uint8Array | undefined; size: number; offset: number }> {
  if (id === undefined || depth === 0) return yield { id, size, offset };
  const { list } = store.contents.list(id, size);
  const start = block * BLOCK_BYTES - offset;
  for (let i = list.at(Math.max(start, 0)); i < list.count && list.start(i) < start + BLOCK_BYTES; i++) {
    const from = list.start(i);
    yield* leavesOf(
      store,
      { id: list.id(i), depth: depth - 1, size: list.ends[i] - from },
      block,
      offset + from,
    );
  }
}

/** Undefined if the file can be copied now. */
export function awaitedContents(
  store: VolumeStore,
  ino: number,
  content: Uint8Array,
  isClosed: () => boolean,
): AwaitedContents | undefined {
  const { size } = decodeDescriptor(content);
  // A long job copies a large file while it arrives, and other large files wait for that job. The first few blocks do not
  // show that it is this file's turn: a session fetches them early, while it waits for the chunk lists of earlier files.
  const end = Math.min(size, LONG_BYTES);
  function hasArrived(): boolean {
    try {
      if (isClosed() || !store.isArriving) return true;
      // Chunks arrive in order, so one lookup at the end usually gives the answer.
      return !store.lacks(content, end - 1, end) && !store.lacks(content, 0, end);
    } catch {
      // A timer calls this. End the wait, and let the read of the file report the error.
      return true;
    }
  }
  if (hasArrived()) return undefined;
  return { size, order: ino, hasArrived, volumeCommits: () => isClosed() ? -1 : store.index.seq };
}

/** A whole copy gets the chunks of a large file after its name. A read would fetch them a second time. */
export async function arrival(
  store: VolumeStore,
  contentOf: () => Uint8Array | null,
  block: number,
): Promise<void> {
  for (let ms = 0; ms < ARRIVAL_MS; ms += LOOK_MS) {
    const content = contentOf();
    if (content === null || !store.hasAbsent || !fetchesByItself(store.mode)) return;
    const { size } = decodeDescriptor(content);
    if (size <= LONG_BYTES || store.thin.isOn) return;
    if (!store.isHurried) {
      // Otherwise each retry would copy all that has arrived.
      if (store.isExchanging || !store.lacks(content, size - 1, size)) return;
      throw new NineError("EIO", "Its contents have not all arrived, and no other node is connected");
    }
    if (!store.lacks(content, block * BLOCK_BYTES, (block + 1) * BLOCK_BYTES)) return;
    await sleep(LOOK_MS);
  }
}

/** A block is the same if both contents have the same chunks at the same offsets there. No chunk is read. */
export async function sameBlocks(before: Content, after: Content, blockBytes: number): Promise<Uint8Array> {
  const oldSize = before.descriptor.size;
  const size = after.descriptor.size;
  if (size / blockBytes > CHUNKS_MAX) return new Uint8Array();
  const same = new Uint8Array(Math.ceil(size / blockBytes)).fill(1);
  const differ = (start: number, end: number) =>
    same.fill(0, Math.floor(start / blockBytes), Math.ceil(end / blockBytes));
  const slice = new Slice();
  const olds = before.entries().take(CHUNKS_MAX);
  let old = olds.next().value;
  let oldStart = 0;
  let start = 0;
  for (const { length, id } of after.entries().take(CHUNKS_MAX)) {
    for (; old !== undefined && oldStart < start; old = olds.next().value) oldStart += old.length;
    if (oldStart !== start || old?.length !== length || old.id?.toHex() !== id?.toHex()) {
      differ(start, start + length);
    }
    start += length;
    await slice.yieldIfDue();
  }
  if (start < size) differ(start, size);
  // The last block of the shorter one has another length, and so another hash.
  if (oldSize !== size) differ(Math.min(oldSize, size), size + blockBytes);
  return same;
}
