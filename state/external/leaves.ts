import type { ChunkReader, Descriptor } from "../chunks/mod.ts";

/** A chunk of data at its offset in a file. */
export interface Leaf {
  readonly id: Uint8Array;
  readonly offset: number;
  readonly length: number;
}

/** The chunks that reach into a range of a content, without its holes. Throws EIO at a list that is absent or damaged. */
export function* leavesOf(
  reader: ChunkReader,
  { id, depth, size }: Descriptor,
  start = 0,
  end: number = size,
  offset = 0,
): Generator<Leaf, undefined> {
  if (id === undefined || start >= offset + size) return;
  if (depth === 0) return yield { id: id.slice(), offset, length: size };
  const { list } = reader.list(id, size);
  for (let i = list.at(Math.max(0, start - offset)); i < list.count && offset + list.start(i) < end; i++) {
    const part = { id: list.id(i), depth: depth - 1, size: list.ends[i] - list.start(i) };
    yield* leavesOf(reader, part, start, end, offset + list.start(i));
  }
}
