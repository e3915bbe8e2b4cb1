/** Input that is compressed, or another kind of archive: gzip and zstd are read, and the others are named. */
import { pipeline, Readable } from "node:stream";
import { createGunzip } from "node:zlib";
import { NineError, reasonOf, type Source } from "../../9p/mod.ts";
import { unzstd } from "./unzstd.ts";

const GZIP = /^1f8b/;
/** A frame, or a skippable frame. */
const ZSTD = /^(28b52ffd|5.2a4d18)/;
const MAGIC_BYTES = 4;
/** Deflate expands a thousandfold at most, so one piece never becomes more than some 64 MiB. */
const PIECE_BYTES = 64 * 1024;

const compressed = (program: string) => `is compressed with ${program}: pass it through ${program} -dc first`;
const archive = (kind: string) =>
  `is a ${kind} archive, not tar: convert it with bsdtar -cf - @FILE, or unpack it and use lux9 put -r`;

/** The first bytes in hexadecimal, and what they mean. */
const FORMATS: readonly (readonly [RegExp, string])[] = [
  [GZIP, compressed("gzip")],
  [/^1f9d/, compressed("compress")],
  [/^425a683.314159/, compressed("bzip2")],
  [/^fd377a585a00/, compressed("xz")],
  [/^5d0000/, compressed("lzma")],
  [ZSTD, compressed("zstd")],
  [/^04224d18/, compressed("lz4")],
  [/^4c5a495001/, compressed("lzip")],
  [/^504b(0304|0506|0708)/, archive("zip")],
  [/^377abcaf271c/, archive("7z")],
  [/^526172211a07/, archive("RAR")],
  [/^30373037303[127]/, archive("cpio")],
];

/** The error for input that has no tar header and begins as a known format does. */
export function otherFormat(start: Uint8Array): NineError | undefined {
  const hex = start.subarray(0, 8).toHex();
  const found = FORMATS.find(([magic]) => magic.test(hex));
  return found && new NineError("EINVAL", `The input ${found[1]}`);
}

/** The source, decompressed if it is gzip or zstd data. Reads fail with EIO where that is damaged or truncated. */
export async function decompressed(source: Source): Promise<Source> {
  const magic = new Uint8Array(MAGIC_BYTES);
  let filled = 0;
  for (let count; filled < magic.length && (count = await source.read(magic.subarray(filled))) !== null;) {
    filled += count;
  }
  let unread = magic.subarray(0, filled);
  const whole: Source = {
    read(into) {
      if (unread.length === 0) return source.read(into);
      const part = unread.subarray(0, into.length);
      into.set(part);
      unread = unread.subarray(part.length);
      return Promise.resolve(part.length);
    },
  };
  if (GZIP.test(magic.toHex())) return expanded(whole, "gzip");
  return ZSTD.test(magic.toHex()) ? expanded(whole, "zstd") : whole;
}

/** By zlib, since DecompressionStream refuses the several members that bgzip and `cat` make. */
function expanded(source: Source, format: "gzip" | "zstd"): Source {
  // Errors arrive through the iterator.
  const output = format === "zstd" ? unzstd(source) : pipeline(
    Readable.from(piecesOf(source)),
    createGunzip({ chunkSize: PIECE_BYTES }),
    () => {},
  );
  const pieces: AsyncIterator<Uint8Array> = output[Symbol.asyncIterator]();
  let unread: Uint8Array = new Uint8Array();
  return {
    async read(into) {
      if (unread.length === 0) {
        const { done, value } = await pieces.next().catch((thrown) => {
          throw new NineError("EIO", `The ${format} data is damaged or truncated: ${reasonOf(thrown)}`);
        });
        if (done) return null;
        unread = value;
      }
      const part = unread.subarray(0, into.length);
      into.set(part);
      unread = unread.subarray(part.length);
      return part.length;
    },
  };
}

async function* piecesOf(source: Source): AsyncGenerator<Uint8Array> {
  for (;;) {
    const piece = new Uint8Array(PIECE_BYTES);
    const count = await source.read(piece);
    if (count === null) return;
    yield piece.subarray(0, count);
  }
}
