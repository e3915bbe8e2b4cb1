/** The buffer of large bytes that the sender is done with, to transfer it instead of copying it. */
export function bufferOf(bytes: unknown): ArrayBuffer[] {
  return bytes instanceof Uint8Array && bytes.length > 65_536 && bytes.length === bytes.buffer.byteLength
    ? [bytes.buffer as ArrayBuffer]
    : [];
}
