import { bytesOf } from "./encoding.ts";
import { host, STDOUT } from "./host.ts";
import { withDigits } from "./numbers.ts";
import { Blob } from "./web/blob.ts";
import { Response } from "./web/messages.ts";

/** Short texts are gathered, since a write leaves the sandbox. */
const GATHERED_CHARS_MAX = 32 * 1024;

const OPAQUE = ["Blob", "File", "FormData", "Headers", "URLSearchParams"];

let gathered = "";

export function print(data: string | Uint8Array): void {
  if (typeof data === "string") {
    gathered += data;
    if (gathered.length >= GATHERED_CHARS_MAX) flushWhole();
  } else {
    flush();
    host.write(STDOUT, data);
  }
}

/** Like `flush`, but keeps half a character, whose other half the next text may have. */
export function flushWhole(): void {
  const half = /[\ud800-\udbff]/.test(gathered.slice(-1)) ? gathered.slice(-1) : "";
  if (half) gathered = gathered.slice(0, -1);
  flush();
  gathered = half;
}

export function flush(): void {
  if (gathered !== "") host.write(STDOUT, gathered.toWellFormed());
  gathered = "";
}

/** Texts and bytes as they are, the pieces of an iterator one by one, and any other value as JSON. */
export async function printResult(result: unknown): Promise<void> {
  const value = await result;
  if (value instanceof Blob || value instanceof Response) return print(await value.bytes());
  if (!isIterator(value)) return print(pieceOf(value, 2));
  if (Symbol.asyncIterator in value) {
    for await (const piece of value as AsyncIterable<unknown>) print(pieceOf(piece, 0));
  } else for (const piece of value as Iterable<unknown>) print(pieceOf(piece, 0));
}

function isIterator(value: unknown): value is object {
  return typeof value === "object" && value !== null &&
    (Symbol.asyncIterator in value || Symbol.iterator in value && "next" in value);
}

function pieceOf(value: unknown, indent: number): string | Uint8Array {
  if (typeof value === "string") return value;
  if (value === undefined) return "";
  if (value instanceof ArrayBuffer || ArrayBuffer.isView(value)) return bytesOf(value);
  if (typeof value === "bigint") return `${value}\n`;
  const json = JSON.stringify(value, withCollections, indent);
  if (json === undefined) throw new TypeError(`The result is a ${typeof value}: return text, bytes or data`);
  return `${json}\n`;
}

/** JSON would have `{}` for each collection, and refuse a bigint. */
export function withCollections(_: string, value: unknown): unknown {
  if (value instanceof Map) return Object.fromEntries(value);
  const tag = typeof value === "object" && value && Reflect.get(value, Symbol.toStringTag);
  if (tag && OPAQUE.includes(tag)) {
    throw new TypeError(`A ${tag} has no form in JSON: convert it to text or data`);
  }
  return value instanceof Set ? [...value] : withDigits(value);
}
