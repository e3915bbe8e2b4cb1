/**
 * Frees bytes that have a buffer of their own and no further use. Left to the garbage collector, the buffers of a
 * transfer cause many full collections.
 */
export function freeNow(bytes: Uint8Array): void {
  if (bytes.length >= 16_384 && bytes.length === bytes.buffer.byteLength) {
    (bytes.buffer as ArrayBuffer).transfer(0);
  }
}
