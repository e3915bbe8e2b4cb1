import {
  type AppendChunks,
  type FixedPacker,
  FixedUnpacker,
  type Logged,
  type Span,
} from "../operation/mod.ts";

/** A chunk with its `chunkSum`, or without an id a hole. In the spool the chunks lie back to back. */
export interface TableEntry {
  readonly length: number;
  readonly id: Uint8Array | undefined;
  readonly sum: number;
}

export function packEntry(into: FixedPacker, { length, id, sum }: TableEntry): void {
  into.integer(length).bytes(id ?? null).u32(sum >>> 0);
}

/** The ids are views of the table. */
export function* entriesOf(table: Uint8Array): Generator<TableEntry> {
  for (const from = new FixedUnpacker(table); from.left > 0;) {
    yield { length: from.integer(), id: from.bytes() ?? undefined, sum: from.u32() | 0 };
  }
}

/** The length of a table's chunks and holes. */
export function bytesOf(table: Uint8Array): number {
  return entriesOf(table).reduce((sum, { length }) => sum + length, 0);
}

/** The operation as a growth of the file, which carries the table, and a write for each run between holes. */
export function spansOf({ offset, spool, position, table, source }: AppendChunks, logged: Logged): Span[] {
  const chunks = { offset, spool, position, table: table.slice(), ...source && { source } };
  const runs: (Logged & { start: number; end: number; lost?: string })[] = [];
  for (const { length, id } of entriesOf(table)) {
    if (id !== undefined) {
      if (runs.at(-1)?.end !== offset) {
        runs.push({ number: logged.number, segment: spool, position, start: offset, end: offset });
        if (source) runs.at(-1)!.lost = "The file is still being read from a thin folder: try again";
      }
      runs.at(-1)!.end += length;
      position += length;
    }
    offset += length;
  }
  return [{ ...logged, start: undefined, end: offset, chunks }, ...runs];
}
