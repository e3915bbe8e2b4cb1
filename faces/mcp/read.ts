/** The tool `read`: a picture, a page of text, or bytes. */
import { NineError, O, reasonOf, type RemoteFile } from "../../9p/mod.ts";
import type { Files } from "../client/files/mod.ts";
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
/** HEIC, HEIF and AVIF by their brands, and TIFF, which most raw formats of cameras are. */
const OTHER_PICTURES = /^.{8}66747970(68656963|68656978|6d696631|61766966)|^49492a00|^4d4d002a/;
/** Even a picture of noise then fits WHOLE_BYTES_MAX. */
const REDUCING = "thumbnail:size=1568:format=jpeg:quality=80";
const BYTES_ADVICE = 'To get its bytes, pass "encoding": "base64"';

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
    if (offset > 0) return asBytes();
    const whole = size <= WHOLE_BYTES_MAX && await readUpTo(file, 0, WHOLE_BYTES_MAX + 1, signal);
    if (!whole || whole.length > WHOLE_BYTES_MAX) {
      return [await reduced(files, path, signal), json({ etag, size, isReduced: true })];
    }
    return [{ type: "image", data: whole.toBase64(), mimeType }, json({ etag })];
  }

  const { charset, mark } = formOf(head);
  const start = Math.max(mark.length - from, characterStart(bytes, first, charset));
  const isCut = last < bytes.length;
  const end = isCut ? Math.max(start, characterStart(bytes, last, charset)) : last;
  const decoded = decode(bytes.subarray(start, end), charset);
  if (!decoded && offset === 0 && isCut && OTHER_PICTURES.test(head.subarray(0, 16).toHex())) {
    throw new NineError(
      "EINVAL",
      `${path} is a picture, but only PNG, JPEG, GIF and WebP can be shown. ${BYTES_ADVICE}`,
    );
  }
  if (!decoded) return asBytes();
  const savedAs = decoded.runs.find((run) => run.charset !== "utf-8")?.charset;
  // UTF-8 is given byte for byte.
  const shownMark = charset === "utf-8" && offset === 0 && mark.length > 0 ? "\ufeff" : "";
  return page(shownMark + decoded.text, end, { encoding: "utf-8", savedAs });
}

/** A smaller copy of a picture. Its first bytes as text would fill the model's context, and show it nothing. */
async function reduced({ tree }: Files, path: string, signal: AbortSignal): Promise<Content> {
  try {
    const bytes = await tree.readFile(`/x/${REDUCING}${path}`, WHOLE_BYTES_MAX, signal);
    return { type: "image", data: bytes.toBase64(), mimeType: "image/jpeg" };
  } catch (thrown) {
    throw new NineError(
      "EFBIG",
      `${path} is a picture of over ${WHOLE_BYTES_MAX} bytes, and could not be made smaller (${
        reasonOf(thrown)
      }). ${BYTES_ADVICE}`,
    );
  }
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
