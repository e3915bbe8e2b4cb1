/** zlib's decoder stops after one frame, and pzstd and zstd:chunked write many. So frames are found here, by RFC 8878, 3.1. */
import { Buffer } from "node:buffer";
import { pipeline, Readable } from "node:stream";
import { createZstdDecompress } from "node:zlib";
import type { Source } from "../../9p/mod.ts";

const MAGIC = 0xfd2fb528;
/** Without its lowest four bits, which are free. */
const SKIPPABLE_MAGIC = 0x184d2a5;
const RLE_BLOCK = 1;
const PIECE_BYTES = 64 * 1024;

export async function* unzstd(source: Source): AsyncGenerator<Uint8Array> {
  for (const first = Buffer.alloc(1); await source.read(first) !== null;) {
    const magic = Buffer.concat([first, await take(source, 3)]);
    if (magic.readUInt32LE() === MAGIC) {
      const decoder = createZstdDecompress({ chunkSize: PIECE_BYTES });
      yield* pipeline(Readable.from(frame(source, magic)), decoder, () => {});
    } else if (magic.readUInt32LE() >>> 4 === SKIPPABLE_MAGIC) {
      for (let left = (await take(source, 4)).readUInt32LE(); left > 0; left -= PIECE_BYTES) {
        await take(source, Math.min(left, PIECE_BYTES));
      }
    } else throw new Error("other data follows a frame");
  }
}

async function* frame(source: Source, magic: Buffer): AsyncGenerator<Buffer> {
  const [flags] = await take(source, 1);
  const windowBytes = flags & 0x20 ? 0 : 1;
  const dictionaryBytes = [0, 1, 2, 4][flags & 3];
  const sizeBytes = [1 - windowBytes, 2, 4, 8][flags >> 6];
  yield Buffer.from([...magic, flags, ...await take(source, windowBytes + dictionaryBytes + sizeBytes)]);
  for (let isLast = false; !isLast;) {
    const header = await take(source, 3);
    const bits = header.readUIntLE(0, 3);
    isLast = (bits & 1) === 1;
    const checksumBytes = isLast && flags & 4 ? 4 : 0;
    yield Buffer.concat([
      header,
      await take(source, ((bits >> 1 & 3) === RLE_BLOCK ? 1 : bits >> 3) + checksumBytes),
    ]);
  }
}

async function take(source: Source, length: number): Promise<Buffer> {
  const bytes = Buffer.alloc(length);
  for (let filled = 0; filled < length;) {
    const count = await source.read(bytes.subarray(filled));
    if (count === null) throw new Error("it ends within a frame");
    filled += count;
  }
  return bytes;
}
