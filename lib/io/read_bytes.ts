/** Serves a read from bytes in memory. Returns the count, which is 0 at or beyond their end. */
export function readBytes(bytes: Uint8Array, offset: number, into: Uint8Array): number {
  const part = bytes.subarray(offset, offset + into.byteLength);
  into.set(part);
  return part.byteLength;
}
