/** Writes the zip format of PKWARE's APPNOTE 6.3.10, whose sections the comments name. */
import { crc32, deflateRawSync } from "node:zlib";
import { concatenate } from "../../lib/concatenate.ts";
import { NineError } from "../../os/mod.ts";

export interface ZipEntry {
  /** A folder's ends with a slash. */
  readonly name: string;
  /** With the file's type, as in `st_mode`. */
  readonly mode: number;
  readonly modified: Date;
  /** Whole contents are compressed if that helps. Pieces are stored as they are; `size` is absent if it is unknown. */
  readonly contents: Uint8Array | { readonly pieces: AsyncIterable<Uint8Array>; readonly size?: number };
}

/** Each keeps about 150 bytes in memory until the archive ends. */
export const ENTRIES_MAX = 250_000;
/** In a field of 32 bits, it says that the value is in a Zip64 field. */
const IN_ZIP64 = 0xffff_ffff;
const Flag = { HAS_DESCRIPTOR: 1 << 3, UTF8: 1 << 11 } as const;
const Method = { STORED: 0, DEFLATED: 8 } as const;
const Version = { PLAIN: 20, ZIP64: 45, MADE_ON_UNIX: 3 << 8 | 45 } as const;

/** The bytes of an archive. `offset` is the position of its first byte in the file. */
export async function* zipStream(entries: AsyncIterable<ZipEntry>, offset = 0): AsyncGenerator<Uint8Array> {
  const directory: Uint8Array[] = [];
  for await (const entry of entries) {
    if (directory.length === ENTRIES_MAX) {
      throw new NineError("E2BIG", `A zip archive has at most ${ENTRIES_MAX} names: use lux9 get -r`);
    }
    const { length, header } = yield* member(entry, offset);
    directory.push(header);
    offset += length;
  }
  for (let at = 0; at < directory.length; at += 1000) yield concatenate(directory.slice(at, at + 1000));
  yield ending(directory.length, directory.reduce((sum, { length }) => sum + length, 0), offset);
}

/** Yields a local header (4.3.7) and the contents. Returns their length and the central header (4.3.12). */
async function* member(
  { name, mode, modified, contents }: ZipEntry,
  offset: number,
): AsyncGenerator<Uint8Array, { length: number; header: Uint8Array }> {
  const isWhole = contents instanceof Uint8Array;
  const isLarge = !isWhole && (contents.size ?? Infinity) >= IN_ZIP64;
  const deflated = isWhole && contents.length > 64 ? deflateRawSync(contents, { level: 1 }) : undefined;
  const data = !isWhole ? undefined : deflated && deflated.length < contents.length ? deflated : contents;
  let [crc, stored, size] = isWhole ? [crc32(contents), data!.length, contents.length] : [0, 0, 0];
  const nameBytes = new TextEncoder().encode(name);
  // Info-ZIP's extended timestamp is in UTC. The DOS time has no zone.
  const utc = fields([2, 0x5455], [2, 5], [1, 1], [4, clamp(modified.getTime() / 1000, 0, 2 ** 31 - 1)]);
  const shared = (isZip64: boolean, extra: Uint8Array) =>
    fields(
      [2, isZip64 ? Version.ZIP64 : Version.PLAIN],
      [2, Flag.UTF8 | (isWhole ? 0 : Flag.HAS_DESCRIPTOR)],
      [2, data && data === deflated ? Method.DEFLATED : Method.STORED],
      [4, dosTime(modified)],
      [4, crc],
      [4, isZip64 ? IN_ZIP64 : stored],
      [4, isZip64 ? IN_ZIP64 : size],
      [2, nameBytes.length],
      [2, extra.length],
    );

  const localExtra = isLarge ? concatenate([zip64Extra(0, 0), utc]) : utc;
  const local = concatenate([fields([4, 0x04034b50]), shared(isLarge, localExtra), nameBytes, localExtra]);
  let descriptor: Uint8Array = new Uint8Array();
  if (isWhole) yield concatenate([local, data!]);
  else {
    yield local;
    for await (const piece of contents.pieces) {
      crc = crc32(piece, crc);
      stored = size += piece.length;
      yield piece;
    }
    // 4.3.9.2: the sizes have 8 bytes if the local header has a Zip64 field.
    const width = isLarge ? 8 : 4;
    yield descriptor = fields([4, 0x08074b50], [4, crc], [width, stored], [width, size]);
  }

  const isZip64 = isLarge || offset >= IN_ZIP64;
  const extra = isZip64 ? concatenate([zip64Extra(size, stored, offset), utc]) : utc;
  const header = concatenate([
    fields([4, 0x02014b50], [2, Version.MADE_ON_UNIX]),
    shared(isZip64, extra),
    // Comment length, disk, internal attributes, DOS attributes, mode, offset.
    fields([2, 0], [2, 0], [2, 0], [2, name.endsWith("/") ? 0x10 : 0], [2, mode]),
    fields([4, isZip64 ? IN_ZIP64 : offset]),
    nameBytes,
    extra,
  ]);
  return { length: local.length + stored + descriptor.length, header };
}

/** 4.3.14 to 4.3.16. */
function ending(count: number, bytes: number, offset: number): Uint8Array {
  const few = Math.min(count, 0xffff);
  const start = Math.min(offset, IN_ZIP64);
  const end = fields([4, 0x06054b50], [2, 0], [2, 0], [2, few], [2, few], [4, bytes], [4, start], [2, 0]);
  if (count < 0xffff && offset < IN_ZIP64) return end;
  return concatenate([
    fields([4, 0x06064b50], [8, 44], [2, Version.MADE_ON_UNIX], [2, Version.ZIP64], [4, 0], [4, 0]),
    fields([8, count], [8, count], [8, bytes], [8, offset]),
    fields([4, 0x07064b50], [4, 0], [8, offset + bytes], [4, 1]),
    end,
  ]);
}

/** 4.5.3. */
function zip64Extra(...values: number[]): Uint8Array {
  return fields([2, 1], [2, 8 * values.length], ...values.map((value) => [8, value] as const));
}

/** Whole numbers in little-endian order. */
function fields(...list: (readonly [width: number, value: number])[]): Uint8Array {
  const bytes: number[] = [];
  for (const [width, value] of list) {
    for (let i = 0; i < width; i++) bytes.push(Math.floor(value / 256 ** i) % 256);
  }
  return Uint8Array.from(bytes);
}

/** The date in the upper half, and the node's local time in the lower one. */
function dosTime(exact: Date): number {
  const time = new Date(clamp(+exact, +new Date(1980, 0, 1), +new Date(2107, 11, 31)));
  const date = time.getFullYear() - 1980 << 9 | time.getMonth() + 1 << 5 | time.getDate();
  return date * 0x10000 + (time.getHours() << 11 | time.getMinutes() << 5 | time.getSeconds() >> 1);
}

function clamp(value: number, least: number, most: number): number {
  return Math.min(most, Math.max(least, value));
}
