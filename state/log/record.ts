import { crc32 } from "node:zlib";

/**
 * A record in a segment, with little-endian numbers:
 *
 *     crc32[4] length[4] number[8] type[1] payload[length]
 *
 * The CRC covers the rest of the record. It is seeded with the segment's salt plus the record's offset, so a
 * record is valid only where it was written. Otherwise a log that a client stores as a file could pass for
 * records.
 */
export const RECORD_HEADER = 17;
/**
 * The longest payload in bytes: enough for the largest 9P message (8 MiB) and an operation's other fields.
 */
export const PAYLOAD_MAX = 16 << 20;

const TWO32 = 0x1_0000_0000;

/** Writes a record's header into `into`. The payload follows the header there, and continues in `body`. */
export function seal(
  into: Uint8Array,
  { salt, offset, number, type, head, body }: {
    salt: number;
    /** The record's offset in its segment. */
    offset: number;
    number: number;
    type: number;
    /** Bytes of payload in `into`. */
    head: number;
    /** The rest of the payload, in a buffer of its own. */
    body: Uint8Array | undefined;
  },
): void {
  const length = head + (body === undefined ? 0 : body.length);
  put32(into, 4, length);
  put64(into, 8, number);
  into[16] = type;
  let crc = crc32(into.subarray(4, RECORD_HEADER + head), salt + offset >>> 0);
  if (body !== undefined) crc = crc32(body, crc);
  put32(into, 0, crc);
}

/** The length that a header claims, unchecked. */
export function lengthAt(bytes: Uint8Array, at: number): number {
  return get32(bytes, at + 4);
}

/**
 * The number that a header claims, unchecked. Above 2^53 it is inexact, but never equals an expected number.
 */
export function numberAt(bytes: Uint8Array, at: number): number {
  return get64(bytes, at + 8);
}

/** Whether the record at `at` in `bytes` matches its CRC. `offset` is the record's offset in its segment. */
export function isWhole(
  bytes: Uint8Array,
  at: number,
  length: number,
  salt: number,
  offset: number,
): boolean {
  return crc32(bytes.subarray(at + 4, at + RECORD_HEADER + length), salt + offset >>> 0) === get32(bytes, at);
}

export function get32(bytes: Uint8Array, at: number): number {
  return (bytes[at] | bytes[at + 1] << 8 | bytes[at + 2] << 16 | bytes[at + 3] << 24) >>> 0;
}

export function put32(bytes: Uint8Array, at: number, value: number): void {
  bytes[at] = value;
  bytes[at + 1] = value >>> 8;
  bytes[at + 2] = value >>> 16;
  bytes[at + 3] = value >>> 24;
}

export function get64(bytes: Uint8Array, at: number): number {
  return get32(bytes, at) + get32(bytes, at + 4) * TWO32;
}

export function put64(bytes: Uint8Array, at: number, value: number): void {
  put32(bytes, at, value % TWO32);
  put32(bytes, at + 4, Math.floor(value / TWO32));
}
