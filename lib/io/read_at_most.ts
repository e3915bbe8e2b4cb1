import { concatenate } from "../concatenate.ts";

/** All bytes of a stream, such as a response's body. Undefined if it has more than `bytesMax`; it is then cancelled. */
export async function readAtMost(
  stream: AsyncIterable<Uint8Array> | null,
  bytesMax: number,
  onProgress?: () => void,
): Promise<Uint8Array<ArrayBuffer> | undefined> {
  const pieces: Uint8Array[] = [];
  let bytes = 0;
  for await (const piece of stream ?? []) {
    onProgress?.();
    bytes += piece.length;
    if (bytes > bytesMax) return undefined;
    pieces.push(piece);
  }
  return concatenate(pieces);
}
