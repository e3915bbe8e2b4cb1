import { createHash } from "node:crypto";
import { Slice } from "../../../lib/async/turns.ts";

/** A body up to this size is sent whole. */
export const PIECE_BYTES = 256 * 1024;

/**
 * A body that `fetch` takes piece by piece, which shows the progress of an upload. It is a Blob because Deno sends a bare
 * stream without Content-Length, which S3 requires (denoland/deno#20274).
 */
export function streamedBody(
  size: number,
  pieces: () => Iterable<Uint8Array> | AsyncIterable<Uint8Array>,
): Blob {
  return Object.defineProperties(new Blob(), {
    size: { value: size },
    stream: { value: () => ReadableStream.from(pieces()) },
  });
}

/** Views of the bytes. `onProgress` is called whenever the reader has taken one. */
export function* piecesOf(bytes: Uint8Array, onProgress?: () => void): Generator<Uint8Array> {
  for (let at = 0; at < bytes.length; at += PIECE_BYTES) {
    yield bytes.subarray(at, at + PIECE_BYTES);
    onProgress?.();
  }
}

/** In hex. WebCrypto would copy the whole pack, and leave the copy to the garbage collector. */
export async function sha256Of(bytes: Uint8Array): Promise<string> {
  const sum = createHash("sha256");
  const slice = new Slice();
  for (const piece of piecesOf(bytes)) {
    await slice.yieldIfDue();
    sum.update(piece);
  }
  return sum.digest("hex");
}
