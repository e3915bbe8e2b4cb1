import { createHash } from "node:crypto";
import { crc32 } from "node:zlib";

/** Bytes of a chunk's id. */
export const ID_BYTES = 32;
/** A block of SHA-256. */
const BLOCK = 64;

/** The function that names a chunk by its bytes. Each call gives an array of its own. */
export type IdOf = (bytes: Uint8Array) => Uint8Array;

/**
 * SHA-256 of the key, filled up to a block, the bytes, and the key again: without the key nobody can tell whether a
 * chunk holds what they guess, nor go on from the id of one to that of a longer one. It is the envelope of Kaliski and
 * Robshaw (CryptoBytes 1:1, 1995); HMAC takes 6 µs more a chunk here, which for a small file is all there is.
 */
export function chunkIds(key: Uint8Array): IdOf {
  const before = new Uint8Array(BLOCK);
  before.set(key.subarray(0, BLOCK));
  // digest() gives a Buffer, whose slice() is a view: whoever wants to keep an id would be surprised.
  return (bytes) => new Uint8Array(createHash("sha256").update(before).update(bytes).update(key).digest());
}

/**
 * A CRC-32 of a chunk's id and bytes, signed so that SQLite needs four bytes for it. It tells damage on the disk many times
 * faster than the id does. It tells nothing of bytes that somebody else has sent.
 */
export function chunkSum(id: Uint8Array, bytes: Uint8Array): number {
  return crc32(bytes, crc32(id)) | 0;
}

export function isSameId(one: Uint8Array, other: Uint8Array): boolean {
  for (let i = 0; i < ID_BYTES; i++) if (one[i] !== other[i]) return false;
  return true;
}

export function hex(id: Uint8Array): string {
  return Array.from(id, (byte) => byte.toString(16).padStart(2, "0")).join("");
}
