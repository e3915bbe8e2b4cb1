import { crc32 } from "node:zlib";
import type { DiskFile } from "../disk/mod.ts";
import { get32, get64, put32, put64 } from "./record.ts";
import { SEGMENT_HEADER, writeMark } from "./segment.ts";

/**
 * Padding is zeros that are written ahead of a segment's records. Syncing a record that overwrites them allocates no
 * block and changes no size, so the disk gets one write. A trailer stands between the last record and the zeros:
 *
 *     synced[8] crc32[4] 0xff
 *
 * `synced` is the segment's mark, here because the header would be a second write. The CRC is seeded like a record's.
 * Releases that know no padding truncate it as a torn tail, so only the last segment may have any.
 */
export const TRAILER_BYTES = 13;
export const PADDING_BYTES_MAX = 2 << 20;
const LAST_BYTE = 0xff;
const PIECE_BYTES = 64 << 10;

let zeros: Uint8Array | undefined;

export function encodeTrailer(into: Uint8Array, at: number, seed: number, synced: number): void {
  put64(into, at, synced);
  put32(into, at + 8, crc32(into.subarray(at, at + 8), seed >>> 0));
  into[at + 12] = LAST_BYTE;
}

export function writeZeros(file: DiskFile, start: number, end: number): void {
  zeros ??= new Uint8Array(PIECE_BYTES);
  for (let at = start; at < end; at += PIECE_BYTES) file.pwrite(zeros.subarray(0, end - at), at);
}

/** Truncates the padding that a crash left, and moves its mark to the header. Padding without a trailer stays. */
export function recoverPadded(file: DiskFile, salt: number, marked: number): void {
  const offset = startOfZeros(file) - TRAILER_BYTES;
  if (offset < SEGMENT_HEADER) return;
  const trailer = new Uint8Array(TRAILER_BYTES);
  file.pread(trailer, offset);
  const crc = crc32(trailer.subarray(0, 8), salt + offset >>> 0);
  if (trailer[12] !== LAST_BYTE || get32(trailer, 8) !== crc) return;
  writeMark(file, Math.max(marked, get64(trailer, 0)));
  file.truncate(offset);
  file.syncBlocking();
}

/** Where the zeros at the file's end begin, or 0 if they are too many for padding. */
function startOfZeros(file: DiskFile): number {
  const size = file.size();
  const block = new Uint8Array(4096);
  for (let end = size; end > Math.max(0, size - PADDING_BYTES_MAX); end -= block.length) {
    const start = Math.max(0, end - block.length);
    const got = file.pread(block.subarray(0, end - start), start);
    for (let at = got; at > 0; at--) if (block[at - 1] !== 0) return start + at;
  }
  return 0;
}
