import { Buffer } from "node:buffer";
import { DEPTH_MAX, type Descriptor } from "./descriptor.ts";
import { encodeList, type ListEntry } from "./list.ts";
import type { ChunkReader } from "./chunk_reader.ts";
import type { ChunkSink } from "./chunk_store.ts";

/** A tail that would be longer is cut into ordinary chunks. */
const TAIL_BYTES_MAX = 128 * 1024;
/** A shorter body is cheaper to store again than the two lists that a tail needs. */
const BODY_BYTES_MIN = 2048;
/**
 * A tail chunk is always joined with the next one below the first size. Below the second size it is joined if
 * the next one is at least as long.
 */
const JOINED_ALWAYS = 256;
const JOINED_MAX = 8192;

/**
 * A content that was appended to. Cutting it again would store its last chunk and its last list anew for
 * every line of a log file. So its top list has two entries: the unchanged body, and a tail of short chunks.
 * Readers see an ordinary content, but it is not the canonical form of its bytes.
 */
export interface Tailed {
  readonly body: Descriptor;
  readonly tail: readonly ListEntry[];
}

/** Splits a content into body and tail. The tail is empty for a content of any other shape. */
export function splitTail(reader: ChunkReader, content: Descriptor): Tailed {
  const whole = { body: content, tail: [] };
  if (content.id === undefined || content.depth < 2) return whole;
  const top = entriesOf(reader, { length: content.size, id: content.id });
  if (top?.length !== 2 || top[1].length > TAIL_BYTES_MAX) return whole;
  let tail: ListEntry[] | undefined = [top[1]];
  for (let depth = content.depth - 1; depth > 0; depth--) {
    tail = tail.length === 1 ? entriesOf(reader, tail[0]) : undefined;
    if (tail === undefined) return whole;
  }
  return { body: { size: top[0].length, depth: content.depth - 1, id: top[0].id }, tail };
}

/** Whether it is cheaper to append `bytes` bytes to the tail than to cut them together with the body. */
export function fitsTail({ body, tail }: Tailed, bytes: number): boolean {
  return body.id !== undefined && body.depth < DEPTH_MAX && body.size >= Math.max(BODY_BYTES_MIN, bytes) &&
    lengthOf(tail) + bytes <= TAIL_BYTES_MAX;
}

/**
 * Appends bytes that fit the tail. Chunks are joined like the carries of a binary counter, so the tail's list
 * stays short.
 */
export function appendToTail(
  sink: ChunkSink,
  reader: ChunkReader,
  { body, tail }: Tailed,
  bytes: Uint8Array,
): Descriptor {
  const kept = [...tail];
  while (kept.length > 0 && isJoined(kept.at(-1)!.length, bytes.length)) {
    const { length: size, id } = kept.pop()!;
    const before = new Uint8Array(size);
    reader.read({ size, depth: 0, id }, 0, before);
    bytes = Buffer.concat([before, bytes]);
  }
  const listOf = (entries: readonly ListEntry[]) => ({
    length: lengthOf(entries),
    id: sink.put(encodeList(entries)),
  });
  const bodyEntry = { length: body.size, id: body.id! };
  let tailEntry = listOf([...kept, { length: bytes.length, id: sink.put(bytes) }]);
  // All entries of a list have the same depth.
  for (let depth = 1; depth < body.depth; depth++) tailEntry = listOf([tailEntry]);
  const { length: size, id } = listOf([body.depth === 0 ? listOf([bodyEntry]) : bodyEntry, tailEntry]);
  return { size, depth: Math.max(body.depth, 1) + 1, id };
}

function isJoined(before: number, after: number): boolean {
  return before < JOINED_ALWAYS || before < JOINED_MAX && before <= after;
}

/** Undefined for a list with a hole. */
function entriesOf(reader: ChunkReader, { length, id }: ListEntry): ListEntry[] | undefined {
  const { list } = reader.list(id, length);
  const entries: ListEntry[] = [];
  for (let i = 0; i < list.count; i++) {
    const id = list.id(i);
    if (id === undefined) return undefined;
    entries.push({ length: list.ends[i] - list.start(i), id });
  }
  return entries;
}

function lengthOf(entries: readonly ListEntry[]): number {
  return entries.reduce((sum, { length }) => sum + length, 0);
}
