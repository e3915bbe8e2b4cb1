/** The tool `read`: a picture, a page of text, or bytes. */
import { NineError, O, type RemoteFile } from "../../9p/mod.ts";
import type { Files } from "../files/mod.ts";
import { concatenate } from "../../lib/concatenate.ts";
import { characterStart, decode, formOf, HEAD_BYTES } from "../../lib/text/saved_text.ts";
import { type Content, json } from "./tool.ts";

/** Of a picture that is shown, and of a file that is searched. */
export const WHOLE_BYTES_MAX = 3 * 1024 * 1024;
const CHARACTER_BYTES_MAX = 4;
/** The types that models take, by their first 16 bytes in hex. A model refuses a whole request over a wrong type. */
const PICTURES = Object.entries({
  "image/png": /^89504e470d0a1a0a/,
  "image/jpeg": /^ffd8ff/,
  "image/gif": /^474946383[79]61/,
  "image/webp": /^52494646.{8}57454250/,
});

interface Wanted {
  readonly path: string;
  readonly offset: number;
  readonly length: number;
  readonly encoding?: "base64";
}

export async function read(files: Files, wanted: Wanted, signal: AbortSignal): Promise<Content[]> {
  const { path, offset, length } = wanted;
  const { type, etag, size } = await files.stat(path);
  if (type === "directory") throw new NineError("EISDIR", `${path} is a folder: list it`);
  if (type !== "file") throw new NineError("EINVAL", `${path} is not a regular file`);
  await using file = await files.tree.open(path, O.RDONLY, signal);
  // Some bytes around the page show where characters begin, and whether the file goes on.
  const from = Math.max(0, offset - offset % CHARACTER_BYTES_MAX - CHARACTER_BYTES_MAX);
  const count = offset - from + length + CHARACTER_BYTES_MAX;
  const bytes = await readUpTo(file, from, etag && from === 0 ? Math.max(count, HEAD_BYTES) : count, signal);
  const first = Math.min(offset - from, bytes.length);
  const last = Math.min(offset - from + length, bytes.length);
  const page = (text: string, end: number, about: object): Content[] => [
    { type: "text", text },
    json({ etag, ...about, next: end < bytes.length ? from + end : undefined }),
  ];
  const asBytes = () => page(bytes.subarray(first, last).toBase64(), last, { encoding: "base64" });
  if (wanted.encoding === "base64") return asBytes();

  const head = from === 0 ? bytes : await readUpTo(file, 0, HEAD_BYTES, signal);
  const mimeType = PICTURES.find(([, start]) => start.test(head.subarray(0, 16).toHex()))?.[0];
  if (mimeType) {
    if (offset > 0 || size > WHOLE_BYTES_MAX) return asBytes();
    const whole = await readUpTo(file, 0, WHOLE_BYTES_MAX + 1, signal);
    if (whole.length > WHOLE_BYTES_MAX) return asBytes();
    return [{ type: "image", data: whole.toBase64(), mimeType }, json({ etag })];
  }

  const { charset, mark } = formOf(head);
  const start = Math.max(mark.length - from, characterStart(bytes, first, charset));
  const isCut = last < bytes.length;
  const end = isCut ? Math.max(start, characterStart(bytes, last, charset)) : last;
  const decoded = decode(bytes.subarray(start, end), charset);
  if (!decoded) return asBytes();
  const savedAs = decoded.runs.find((run) => run.charset !== "utf-8")?.charset;
  // UTF-8 is given byte for byte.
  const shownMark = charset === "utf-8" && offset === 0 && mark.length > 0 ? "\ufeff" : "";
  return page(shownMark + decoded.text, end, { encoding: "utf-8", savedAs });
}

async function readUpTo(
  file: RemoteFile,
  offset: number,
  bytesMax: number,
  signal: AbortSignal,
): Promise<Uint8Array> {
  const parts: Uint8Array[] = [];
  for (let count = 0; count < bytesMax;) {
    const part = await file.readBytes(offset + count, bytesMax - count, signal);
    if (part.length === 0) break;
    parts.push(part);
    count += part.length;
  }
  return concatenate(parts);
}
