import { ID_BYTES } from "./chunk_id.ts";
import { NineError } from "../../os/mod.ts";
import { Cutter, HOLE_MIN } from "./cutter.ts";
import type { Descriptor } from "./descriptor.ts";
import { ListBuilder } from "./list.ts";
import type { Content } from "./chunk_reader.ts";
import type { ChunkSink } from "./chunk_store.ts";

/** Bytes read from the new content at once. */
const STEP = 131072;

/**
 * The most chunks and holes that a changed content may have. That is half a TiB as this node cuts, but a peer
 * may cut much smaller chunks.
 */
const PIECES_MAX = 2 ** 23;
const PIECES_FIRST = 256;

export interface ChangedContent {
  readonly size: number;
  /** Fills `into` from `offset` on, which is within `size`. */
  read(offset: number, into: Uint8Array): void;
  /** How many bytes from `offset` on are known to be zeros without reading them, or 0. */
  zerosAt?(offset: number): number;
  /** Whether a chunk of the old content is not on this replica. */
  isAbsent?(id: Uint8Array): boolean;
}

/** A range of a content that may have changed. */
export interface Change {
  readonly offset: number;
  readonly length: number;
}

/**
 * Returns the descriptor of a partly changed content. The result is the same as from cutting the whole content
 * again, but only the bytes around the changes are read and hashed. `changes` may be in any order and may
 * overlap. They need not include a change of size.
 *
 * The pieces after a boundary depend only on the bytes after it. Cutting restarts there, and a run of zeros
 * that crosses the boundary is shorter than a hole, so its remainder is no hole either. Cutting can therefore
 * stop at the first boundary after a change that the old and the new content share. It can start at an old
 * boundary before a change if that is sure to be a new boundary too:
 *
 * - between two chunks, if the byte before is not zero (otherwise a new hole may cross the boundary);
 * - at the end of a hole, if the byte after it is unchanged;
 * - at the start of a hole, if enough of it is unchanged to stay a hole;
 * - at the start of the content.
 *
 * The data on the far side of a long hole is not read, since a replica fetches only the chunks near a change.
 * Repeated bytes may have no shared boundary there. Cutting then ends at the first absent chunk, and the result
 * has the right bytes, but not the canonical pieces.
 *
 * Needs 40 bytes of memory per chunk, and throws EFBIG for more than PIECES_MAX.
 */
export function recut(
  store: ChunkSink,
  old: Content,
  now: ChangedContent,
  changes: readonly Change[],
): Descriptor {
  const pieces = piecesOf(old);
  const { starts } = pieces;
  const keep = (piece: number) => lists.add(starts[piece + 1] - starts[piece], pieces.id(piece));
  const ranges = merged(changes, old.descriptor.size, now.size);
  const lists = new ListBuilder((bytes) => store.put(bytes));
  const byte = new Uint8Array(1);
  const isZeroBefore = (offset: number) => {
    now.read(offset - 1, byte);
    return byte[0] === 0;
  };
  const isHole = (piece: number) => pieces.id(piece) === undefined;

  // The index of the first change that ends after the read position.
  let near = 0;
  // The unchanged part of an old hole is not read: it may be larger than any disk.
  const zerosAt = (offset: number) => {
    const known = Math.min(now.size - offset, now.zerosAt?.(offset) ?? 0);
    if (known > 0 || offset >= old.descriptor.size) return known;
    const within = pieceAt(starts, offset);
    if (!isHole(within)) return 0;
    while (near < ranges.length && ranges[near].end <= offset) near++;
    return Math.max(0, Math.min(starts[within + 1], ranges[near]?.offset ?? Infinity) - offset);
  };

  // The id of the old chunk that begins at this offset, unless its first byte has changed.
  const unchangedChunkAt = (offset: number) => {
    while (near < ranges.length && ranges[near].end <= offset) near++;
    if (offset >= (ranges[near]?.offset ?? Infinity)) return undefined;
    const next = pieceAt(starts, offset);
    return starts[next] === offset ? pieces.id(next) : undefined;
  };

  let piece = 0;
  for (let range = 0; range < ranges.length;) {
    const changedAt = ranges[range].offset;
    // Find the last boundary before the change from which cutting gives the same pieces as from the start.
    let start = piece;
    while (start < pieces.length && starts[start + 1] <= changedAt) start++;
    for (; start > piece; start--) {
      if (start === pieces.length) continue;
      if (isHole(start)) {
        if (!isHole(start - 1) && changedAt - starts[start] >= HOLE_MIN) break;
      } else if (isHole(start - 1) ? starts[start] < changedAt : !isZeroBefore(starts[start])) break;
    }
    for (; piece < start; piece++) keep(piece);

    near = range;
    let end = -1;
    let stop = -1;
    const cutter = new Cutter(store.gear, {
      data: (bytes) => take(bytes.length, () => store.put(bytes, lists.size)),
      hole: (length) => take(length, () => undefined),
    });
    const take = (length: number, idOf: () => Uint8Array | undefined) => {
      if (stop >= 0) return;
      const id = idOf();
      lists.add(length, id);
      const border = lists.size;
      while (range < ranges.length && ranges[range].offset < border) end = ranges[range++].end;
      while (piece < pieces.length && starts[piece] < border) piece++;
      if (border >= end && starts[piece] === border) stop = border;
    };
    const block = new Uint8Array(STEP);
    for (let at = starts[start]; at < now.size && stop < 0;) {
      const zeros = zerosAt(at);
      if (zeros > 0) {
        cutter.zeros(zeros);
        at += zeros;
        if (zeros >= HOLE_MIN && unchangedChunkAt(at) && isHole(pieceAt(starts, at - 1))) cutter.finish();
        continue;
      }
      let until = now.size;
      if (now.isAbsent && at < old.descriptor.size) {
        const id = at > changedAt && unchangedChunkAt(at);
        if (id && now.isAbsent(id)) cutter.finish();
        if (stop >= 0) break;
        until = Math.min(until, starts[pieceAt(starts, at) + 1]);
      }
      const part = block.subarray(0, Math.min(STEP, until - at));
      now.read(at, part);
      cutter.write(part);
      at += part.length;
    }
    if (stop < 0) {
      cutter.finish();
      if (stop < 0) return lists.finish();
    }
  }
  for (; piece < pieces.length; piece++) keep(piece);
  return lists.finish();
}

interface Pieces {
  readonly length: number;
  /** The start of each piece, followed by the end of the last. */
  readonly starts: Float64Array;
  /** Undefined for a hole. */
  id(piece: number): Uint8Array | undefined;
}

function piecesOf(content: Content): Pieces {
  let starts = new Float64Array(PIECES_FIRST + 1);
  let ids = new Uint8Array(PIECES_FIRST * ID_BYTES);
  let length = 0;
  for (const piece of content.entries()) {
    if (length === PIECES_MAX) {
      throw new NineError(
        "EFBIG",
        `A content of ${content.descriptor.size} bytes consists of more than ${PIECES_MAX} pieces, and cannot be changed: write it again as a whole`,
      );
    }
    if (length === starts.length - 1) {
      [starts, ids] = [
        grown(starts, new Float64Array(2 * length + 1)),
        grown(ids, new Uint8Array(2 * ids.length)),
      ];
    }
    // No chunk has an id of zeros (list.ts).
    if (piece.id) ids.set(piece.id, length * ID_BYTES);
    starts[length + 1] = starts[length] + piece.length;
    length++;
  }
  return {
    length,
    starts: starts.subarray(0, length + 1),
    id(piece) {
      const id = ids.subarray(piece * ID_BYTES, (piece + 1) * ID_BYTES);
      return id.some((byte) => byte !== 0) ? id : undefined;
    },
  };
}

function grown<Numbers extends Float64Array | Uint8Array>(from: Numbers, to: Numbers): Numbers {
  to.set(from);
  return to;
}

function pieceAt(starts: Float64Array, offset: number): number {
  let low = 0;
  let high = starts.length - 2;
  while (low < high) {
    const middle = low + high + 1 >>> 1;
    if (starts[middle] <= offset) low = middle;
    else high = middle - 1;
  }
  return low;
}

/** Sorts the changes and merges those that touch. A change of size counts as a last, unbounded change. */
function merged(
  changes: readonly Change[],
  oldSize: number,
  size: number,
): { offset: number; end: number }[] {
  const sorted = changes.filter(({ offset, length }) => length > 0 && offset < size)
    .map(({ offset, length }) => ({ offset, end: offset + length }));
  if (oldSize !== size) sorted.push({ offset: Math.min(oldSize, size), end: Infinity });
  sorted.sort((a, b) => a.offset - b.offset);
  const apart: { offset: number; end: number }[] = [];
  for (const change of sorted) {
    const last = apart.at(-1);
    if (last !== undefined && change.offset <= last.end) last.end = Math.max(last.end, change.end);
    else apart.push(change);
  }
  return apart;
}
