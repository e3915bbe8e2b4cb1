import { crc32 } from "node:zlib";
import type { DiskFile } from "../disk/mod.ts";
import { get32, isWhole, lengthAt, numberAt, PAYLOAD_MAX, put32, put64, RECORD_HEADER } from "./record.ts";

/**
 * Repair tries every bit of a record up to this length. Of a longer record it tries only the beginning, which
 * holds the operation's fields. With several bits wrong, each of the at most 2^15 tries has a chance of 2^-32
 * to match the CRC falsely.
 */
const TRIED_MAX = 4096;
const TRIED_OF_LONGER = RECORD_HEADER + 512;

/**
 * Repairs a single flipped bit in the record at `at`, whose number is `expected`. Returns whether it
 * succeeded. A flip late in a long record is not repaired, but the intact beginning then shows which write
 * was lost.
 */
export function repairBitFlip(file: DiskFile, at: number, salt: number, expected: number): boolean {
  const size = file.size();
  const header = new Uint8Array(RECORD_HEADER);
  if (file.pread(header, at) < RECORD_HEADER) return false;
  const claimed = lengthAt(header, 0);
  for (let bit = -1; bit < 32; bit++) {
    const length = bit < 0 ? claimed : (claimed ^ 1 << bit) >>> 0;
    if (length > PAYLOAD_MAX || at + RECORD_HEADER + length > size) continue;
    const record = new Uint8Array(RECORD_HEADER + length);
    if (file.pread(record, at) < record.length) continue;
    put32(record, 4, length);
    const isMended = bit < 0
      ? repairInMemory(record, salt, at, expected)
      : isWhole(record, 0, length, salt, at);
    if (!isMended || numberAt(record, 0) !== expected) continue;
    file.pwrite(record, at);
    file.syncBlocking();
    return true;
  }
  return false;
}

/** Repairs a single flipped bit in memory, in a record whose length field is right. */
function repairInMemory(record: Uint8Array, salt: number, at: number, expected: number): boolean {
  const sumOf = () => crc32(record.subarray(4), salt + at >>> 0);
  const isRight = () => sumOf() === get32(record, 0);
  const found = record.slice(8, 16);
  put64(record, 8, expected);
  if (isRight()) return true;
  record.set(found, 8);
  if (bits(sumOf() ^ get32(record, 0)) === 1) {
    put32(record, 0, sumOf());
    return true;
  }
  const end = record.length <= TRIED_MAX ? record.length : TRIED_OF_LONGER;
  for (let byte = 16; byte < end; byte++) {
    for (let bit = 1; bit < 256; bit <<= 1) {
      record[byte] ^= bit;
      if (isRight()) return true;
      record[byte] ^= bit;
    }
  }
  return false;
}

function bits(word: number): number {
  let count = 0;
  for (let left = word >>> 0; left > 0; left >>>= 1) count += left & 1;
  return count;
}
