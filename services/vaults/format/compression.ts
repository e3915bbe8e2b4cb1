/** Compresses the chunks of a pack one by one, so that each can be read alone, and no file's size depends on another file. */
import { constants, zstdCompressSync, zstdDecompressSync } from "node:zlib";
import { Buffer } from "node:buffer";
import { freeNow } from "../../../lib/free_now.ts";

/** The largest chunk of a volume. It bounds both the result of a decompression and the decoder's window. */
const WINDOW_LOG = 18;
export const PLAIN_BYTES_MAX = 2 ** WINDOW_LOG;
/** Below this, a frame's header takes most of the gain. */
const PLAIN_BYTES_MIN = 128;
/** A smaller gain is not worth a decompression at each read. */
const RATIO_MAX = 0.97;
/** More than a frame can exceed its input by. With room to spare, node:zlib needs only one buffer and one call. */
const SPARE_BYTES = 2048;

const COMPRESSING = { [constants.ZSTD_c_compressionLevel]: 3 };
const EXPANDING = { [constants.ZSTD_d_windowLogMax]: WINDOW_LOG };

const SAMPLES = 512;
/** Bytes count as random up to this many times the equal pairs that random bytes have. Text has some ten times as many. */
const PAIRS_RATIO_MAX = 1.5;
const counts = new Uint16Array(256);

/** A zstd frame of the chunk. Undefined if that would save nothing. */
export function compressChunk(plain: Uint8Array): Uint8Array | undefined {
  const { length } = plain;
  if (length < PLAIN_BYTES_MIN || length > PLAIN_BYTES_MAX || looksRandom(plain)) return undefined;
  // Without the size, zstd would set up its tables and its window for a long stream.
  const options = { params: COMPRESSING, pledgedSrcSize: length, chunkSize: length + SPARE_BYTES };
  const frame = zstdCompressSync(plain, options);
  return frame.length <= length * RATIO_MAX ? frame : undefined;
}

/** Frees a result of `compressChunk` or an expanded chunk, whose buffer is as large as the plain chunk. Small frames share a pool, which must stay. */
export function freeFrame({ buffer }: Uint8Array): void {
  if (buffer.byteLength > 2 * Buffer.poolSize) freeNow(new Uint8Array(buffer));
}

/** A chunk from its bytes in a pack. Those are a frame if `plainLength` is given. Undefined unless it expands to exactly that length. */
export function expandChunk(stored: Uint8Array, plainLength: number | undefined): Uint8Array | undefined {
  if (plainLength === undefined) return stored;
  if (plainLength > PLAIN_BYTES_MAX) return undefined;
  try {
    const { buffer, byteOffset, length } = zstdDecompressSync(stored, {
      params: EXPANDING,
      maxOutputLength: plainLength,
      chunkSize: plainLength + constants.Z_MIN_CHUNK,
    });
    // Callers copy by `slice`, which on a Buffer makes a view.
    return length === plainLength ? new Uint8Array(buffer, byteOffset, length) : undefined;
  } catch {
    // A made-up frame is treated like a chunk with the wrong bytes.
    return undefined;
  }
}

/** Recognises photos, films and archives by a sample, which costs far less than an attempt to compress them. */
function looksRandom(bytes: Uint8Array): boolean {
  // An odd step does not keep hitting the same field of aligned records.
  const step = Math.floor(bytes.length / SAMPLES) | 1;
  let samples = 0;
  let pairs = 0;
  counts.fill(0);
  for (let at = 0; at < bytes.length; at += step, samples++) pairs += counts[bytes[at]]++;
  return pairs < PAIRS_RATIO_MAX * samples * (samples - 1) / 2 / counts.length;
}
