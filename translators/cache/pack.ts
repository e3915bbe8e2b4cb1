/**
 * A file with the small results of one batch: `record[count] (key[32] length[4])[count] count[4] "lxpk"`. A record is what a result's
 * own file would hold, and is checked in the same way. So a damaged pack loses results, but gives no wrong one.
 */
import { fstatSync, readSync } from "node:fs";
import { concatenate } from "../../lib/concatenate.ts";
import type { Result } from "./result.ts";
import { type Extent, inFile } from "./result_file.ts";
import { encodeTrailer } from "./trailer.ts";

export const PACK_PREFIX = "pack.";
export const PACKED_RESULTS_MAX = 1024;
const MAGIC = 0x6c78706b;
const KEY_BYTES = 32;
const ROW_BYTES = KEY_BYTES + 4;
const FOOT_BYTES = 8;

/** The file's contents, and where each result is. */
export function encodePack(results: readonly Result[]): { bytes: Uint8Array; extents: Extent[] } {
  const table = new Uint8Array(results.length * ROW_BYTES + FOOT_BYTES);
  const view = new DataView(table.buffer);
  const parts: Uint8Array[] = [];
  let end = 0;
  const extents = results.map(({ key, bytes, about }, i) => {
    const trailer = encodeTrailer(about);
    const length = bytes!.length + trailer.length;
    parts.push(bytes!, trailer);
    table.set(Uint8Array.fromHex(key), i * ROW_BYTES);
    view.setUint32(i * ROW_BYTES + KEY_BYTES, length, true);
    return { start: end, end: end += length };
  });
  view.setUint32(table.length - FOOT_BYTES, results.length, true);
  view.setUint32(table.length - 4, MAGIC);
  return { bytes: concatenate([...parts, table]), extents };
}

/** The results in a pack by their keys. None if it was not written whole. */
export function readPack(path: string): Map<string, Extent> {
  return inFile(path, (fd) => {
    const { size } = fstatSync(fd);
    const tail = new Uint8Array(Math.min(size, PACKED_RESULTS_MAX * ROW_BYTES + FOOT_BYTES));
    readSync(fd, tail, 0, tail.length, size - tail.length);
    const view = new DataView(tail.buffer);
    const foot = tail.length - FOOT_BYTES;
    if (foot < 0 || view.getUint32(foot + 4) !== MAGIC) return undefined;
    const first = foot - view.getUint32(foot, true) * ROW_BYTES;
    if (first < 0) return undefined;
    const extents = new Map<string, Extent>();
    let end = 0;
    for (let row = first; row < foot; row += ROW_BYTES) {
      const length = view.getUint32(row + KEY_BYTES, true);
      extents.set(tail.subarray(row, row + KEY_BYTES).toHex(), { start: end, end: end += length });
    }
    // A wrong length could put another result under a key.
    return end === size - tail.length + first ? extents : undefined;
  }) ?? new Map();
}
