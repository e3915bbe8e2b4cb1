import { createHash } from "node:crypto";
import { findCut } from "./rolling_hash.ts";

/** Bounds of a chunk in bytes. The last one of a run of data may be shorter. */
export const CHUNK_MIN = 16384;
export const CHUNK_AVERAGE = 65536;
export const CHUNK_MAX = 262144;

/**
 * A chunk ends where the top bits of the rolling hash are all zero. Below the average length the mask has
 * log2(average) + 2 bits, and above it two fewer than log2(average). This "normalized chunking" (level 2)
 * keeps lengths near the average. The 32-bit hash shifts left once per byte, so the mask's lowest bit depends
 * on 15 bytes and its highest on 32.
 */
const BITS_BEFORE = 14;
const BITS_BEHIND = 18;

/**
 * One 32-bit number per byte value. It derives from the volume's key, so that cut points reveal nothing to an
 * outsider.
 */
export type GearTable = Int32Array;

export function gearTable(key: Uint8Array): GearTable {
  const bytes = new Uint8Array(1024);
  for (let i = 0; i < 32; i++) {
    bytes.set(createHash("sha256").update("lux9 gear").update(key).update(Uint8Array.of(i)).digest(), i * 32);
  }
  const view = new DataView(bytes.buffer);
  return Int32Array.from({ length: 256 }, (_, i) => view.getInt32(i * 4, true));
}

/**
 * Returns the end of the chunk that starts at `from`, by FastCDC (Xia et al., "FastCDC: a Fast and Efficient
 * Content-Defined Chunking Approach for Data Deduplication", USENIX ATC 2016). The cut depends only on that
 * chunk's bytes, so after a change the cuts soon match the old ones again. `to` is the end of the data, or at
 * least CHUNK_MAX after `from`.
 */
export function cutPoint(gear: GearTable, bytes: Uint8Array, from: number, to: number): number {
  if (to - from <= CHUNK_MIN) return to;
  const middle = Math.min(to, from + CHUNK_AVERAGE);
  const end = Math.min(to, from + CHUNK_MAX);
  return findCut(gear, bytes, from + CHUNK_MIN, middle, 1 << BITS_BEFORE) ||
    findCut(gear, bytes, middle, end, 1 << BITS_BEHIND) || end;
}
