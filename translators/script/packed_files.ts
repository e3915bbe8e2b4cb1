/** The files that a translator carries: `indexBytes[4] index[indexBytes]`, and then each file, compressed with zlib. */
import { concatenate } from "../../lib/concatenate.ts";
import { NineError } from "../../os/mod.ts";

/** With the interpreter, this fills the largest module. */
export const PACKED_BYTES_MAX: number = 48 * 1024 * 1024;
export const UNPACKED_BYTES_MAX: number = 256 * 1024 * 1024;
const INDEX_BYTES_MAX = 4 * 1024 * 1024;
const NAMES_MAX = 250_000;
const HEAD_BYTES = 4;

export interface PackedFile {
  /** Absolute, as the guest sees it. */
  readonly path: string;
  readonly size: number;
  readonly deflated: Uint8Array;
}

export interface PackedFiles {
  readonly files: readonly PackedFile[];
  /** The folders that were packed with all their files. */
  readonly whole: readonly string[];
  /** Paths that the script's text names and that existed at the build, but that were not packed. */
  readonly omitted: readonly string[];
}

type Row = [path: string, size: number, deflatedBytes: number];

export function packFiles({ files, whole, omitted }: PackedFiles): Uint8Array {
  const rows = files.map(({ path, size, deflated }): Row => [path, size, deflated.length]);
  const index = new TextEncoder().encode(JSON.stringify({ rows, whole, omitted }));
  const head = new Uint8Array(HEAD_BYTES);
  new DataView(head.buffer).setUint32(0, index.length, true);
  return concatenate([head, index, ...files.map(({ deflated }) => deflated)]);
}

/** The contents are views of `bytes`. The engine's confined process calls this, and can load no package for a schema. */
export function unpackFiles(bytes: Uint8Array): PackedFiles {
  check(bytes.length >= HEAD_BYTES, "have no index");
  const indexBytes = new DataView(bytes.buffer, bytes.byteOffset).getUint32(0, true);
  check(indexBytes <= INDEX_BYTES_MAX, `have an index of more than ${INDEX_BYTES_MAX} bytes`);
  let at = HEAD_BYTES + indexBytes;
  const { rows, whole, omitted } = parseIndex(bytes.subarray(HEAD_BYTES, at));
  check(
    isListOf(rows, isRow) && isListOf(whole, isText) && isListOf(omitted, isText),
    "have a damaged index",
  );
  const files = rows.map(([path, size, length]) => ({
    path,
    size,
    deflated: bytes.subarray(at, at += length),
  }));
  check(at === bytes.length, "are truncated");
  check(unpackedBytesOf(files) <= UNPACKED_BYTES_MAX, `have more than ${UNPACKED_BYTES_MAX} bytes`);
  const names = files.reduce((sum, { path }) => sum + path.split("/").length, 0);
  check(names <= NAMES_MAX, `have more than ${NAMES_MAX} names in their paths`);
  return { files, whole, omitted };
}

export function unpackedBytesOf(files: readonly PackedFile[]): number {
  return files.reduce((sum, { size }) => sum + size, 0);
}

function parseIndex(bytes: Uint8Array): Record<string, unknown> {
  try {
    return JSON.parse(new TextDecoder().decode(bytes)) ?? {};
  } catch {
    // The caller reports the missing fields.
    return {};
  }
}

function isListOf<T>(value: unknown, isItem: (item: unknown) => item is T): value is T[] {
  return Array.isArray(value) && value.every(isItem);
}

function isText(value: unknown): value is string {
  return typeof value === "string";
}

function isRow(row: unknown): row is Row {
  return Array.isArray(row) && isText(row[0]) &&
    [row[1], row[2]].every((count) => Number.isInteger(count) && count >= 0);
}

function check(isSo: boolean, problem: string): asserts isSo {
  if (!isSo) throw new NineError("EINVAL", `The translator's packed files ${problem}`);
}
