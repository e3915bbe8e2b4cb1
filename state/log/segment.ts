import { crc32 } from "node:zlib";
import type { Disk, DiskFile } from "../disk/mod.ts";
import { NineError } from "../../os/mod.ts";
import { get32, get64, put32, put64 } from "./record.ts";

/**
 * The header of a segment file, with little-endian numbers:
 *
 *     magic[8] salt[4] crc32[4] first[8] zeros[8]    at 0, and again at 64 in case of a flipped bit
 *     synced[8] crc32[4]                             at 32
 *
 * `first` is the number of the segment's first record. `synced` is the mark: all records up to it, in this
 * and earlier segments, were durable when it was written. Recovery uses the mark to tell a torn tail from
 * damage. The mark is written after each sync, and is not synced itself. A padded segment has a newer one
 * in its trailer.
 */
export const SEGMENT_HEADER = 128;
const MARK_AT = 32;
const MARK_BYTES = 12;
const COPY_AT = 64;
const COPY_BYTES = 32;
/** The last character is the version of the format. */
const MAGIC = "LUX9LOG1";
/** A segment that may have records with bodies in spools. Releases that do not know them refuse it. */
const MAGIC_WITH_SPOOLS = "LUX9LOG2";

export interface SegmentHeader {
  readonly salt: number;
  readonly first: number;
  readonly hasSpools: boolean;
}

/** `0000000001`: names sort as their numbers do. */
export function segmentName(index: number): string {
  return String(index).padStart(10, "0");
}

/** The segments in a folder, oldest first. */
export function segmentsIn(disk: Disk, folder: string): number[] {
  return disk.list(folder).filter((name) => /^\d{10,15}$/.test(name)).map(Number).sort((a, b) => a - b);
}

export function encodeHeader(salt: number, first: number, hasSpools = false): Uint8Array {
  const bytes = new Uint8Array(SEGMENT_HEADER);
  new TextEncoder().encodeInto(hasSpools ? MAGIC_WITH_SPOOLS : MAGIC, bytes);
  put32(bytes, 8, salt);
  put64(bytes, 16, first);
  put32(bytes, 12, crcOf(bytes));
  bytes.copyWithin(COPY_AT, 0, COPY_BYTES);
  return bytes;
}

/** Reads a segment's header. Undefined if both copies are damaged. Throws ENOTSUP for a newer format. */
export function readHeader(file: DiskFile, path: string): SegmentHeader | undefined {
  const bytes = new Uint8Array(SEGMENT_HEADER);
  if (file.pread(bytes, 0) < SEGMENT_HEADER) return undefined;
  for (const at of [0, COPY_AT]) {
    const copy = bytes.slice(at, at + COPY_BYTES);
    if (crcOf(copy) !== get32(copy, 12)) continue;
    const magic = String.fromCharCode(...copy.subarray(0, MAGIC.length));
    if (magic !== MAGIC && magic !== MAGIC_WITH_SPOOLS) {
      throw new NineError(
        "EOPNOTSUPP",
        `${path} has the format ${magic}; this version supports ${MAGIC} and ${MAGIC_WITH_SPOOLS}`,
      );
    }
    const salt = get32(copy, 8);
    return { salt, first: get64(copy, 16), hasSpools: magic === MAGIC_WITH_SPOOLS };
  }
  return undefined;
}

/** Writes a segment's mark: all records up to `number` are durable. */
export function writeMark(file: DiskFile, number: number): void {
  const bytes = new Uint8Array(MARK_BYTES);
  put64(bytes, 0, number);
  put32(bytes, 8, crc32(bytes.subarray(0, 8)));
  file.pwrite(bytes, MARK_AT);
}

/** Reads a segment's mark, or 0. The mark has its own CRC, so it is usable even if the header is damaged. */
export function readMark(file: DiskFile): number {
  const bytes = new Uint8Array(MARK_BYTES);
  if (file.pread(bytes, MARK_AT) < MARK_BYTES) return 0;
  return crc32(bytes.subarray(0, 8)) === get32(bytes, 8) ? get64(bytes, 0) : 0;
}

function crcOf(copy: Uint8Array): number {
  return crc32(copy.subarray(16, COPY_BYTES), crc32(copy.subarray(0, 12)));
}
