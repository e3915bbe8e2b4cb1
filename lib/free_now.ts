/**
 * Frees bytes that have a buffer of their own and no further use. Left to the garbage collector, the buffers of a
 * transfer cause many full collections.
 */
export function freeNow({ buffer, length }: Uint8Array): void {
  if (buffer instanceof ArrayBuffer && length >= 16_384 && length === buffer.byteLength) buffer.transfer(0);
}
