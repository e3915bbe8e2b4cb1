/** Reads the headers of Automerge's binary format without running Automerge. */
import { type Column, inflate, nextPart, Reader, Type } from "./binary_format.ts";
import type { Heads } from "./engine.ts";

export interface Outline {
  /** The changes that a document must have before it takes these bytes. */
  readonly needs: Heads;
  /** The changes in the bytes. Of a whole document, only the newest are known. */
  readonly hashes: Heads;
  readonly isWhole: boolean;
  readonly operations: number;
  /** Some operations format rich text. */
  readonly hasMarks: boolean;
}

/** The column that has one value for each operation. */
const ACTIONS = 66;
const MARK_ACTION = 7;
const DEFLATED = 8;

/** Throws EINVAL for bytes that are cut or have a wrong checksum, which Automerge would skip or accept in silence. */
export function outlineOf(bytes: Uint8Array): Outline {
  const hashes = new Set<string>();
  const needs = new Set<string>();
  let isWhole = false;
  const counts = { operations: 0, hasMarks: false };
  for (const file = new Reader(bytes); !file.isAtEnd;) {
    const { type, hash, body } = nextPart(file);
    if (type === Type.DOCUMENT) {
      isWhole = true;
      body.list(() => body.sized()); // actors
      for (const head of body.hashes()) hashes.add(head);
      const changeColumns = body.columns();
      const operationColumns = body.columns();
      for (const { length } of changeColumns) body.take(length);
      countOperations(body, operationColumns, counts);
    } else {
      for (const dep of body.hashes()) if (!hashes.has(dep)) needs.add(dep);
      hashes.add(hash);
      body.sized(); // actor
      for (const _field of ["sequence number", "first operation", "time"]) body.number();
      body.sized(); // message
      body.list(() => body.sized()); // other actors
      countOperations(body, body.columns(), counts);
    }
  }
  return { needs: [...needs], hashes: [...hashes], isWhole, ...counts };
}

/** Automerge appends to a saved document the changes that it could not apply yet. Those are unchecked, and are not stored. */
export function withoutQueuedChanges(saved: Uint8Array): Uint8Array {
  const file = new Reader(saved);
  nextPart(file);
  return saved.subarray(0, file.at);
}

/** Columns are run-length encoded, so a few bytes can stand for millions of operations. */
function countOperations(
  body: Reader,
  columns: readonly Column[],
  counts: { operations: number; hasMarks: boolean },
): void {
  for (const { kind, length } of columns) {
    const bytes = body.take(length);
    if ((kind & ~DEFLATED) !== ACTIONS) continue;
    for (const column = new Reader(kind & DEFLATED ? inflate(bytes) : bytes); !column.isAtEnd;) {
      // A positive length repeats one value, a negative one lists values, and 0 is followed by a number of nulls.
      const run = column.number(true);
      const first = column.number();
      for (let i = 1; i < -run; i++) if (column.number() === MARK_ACTION) counts.hasMarks = true;
      if (first === MARK_ACTION) counts.hasMarks = true;
      counts.operations += Math.abs(run) || first;
    }
  }
}
