/** Reads the headers of Automerge's binary format (https://automerge.org/automerge-binary-format-spec/) without running Automerge. */
import { inflateRawSync } from "node:zlib";
import { NineError } from "lux9";
import { concatenate } from "../../../lib/concatenate.ts";
import type { Heads } from "./engine.ts";
import { sha256 } from "./ids.ts";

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

const MAGIC = "856f4a83";
const Type = { DOCUMENT: 0, CHANGE: 1, DEFLATED_CHANGE: 2 } as const;
/** The column that has one value for each operation. */
const ACTIONS = 66;
const MARK_ACTION = 7;
const DEFLATED = 8;
const INFLATED_BYTES_MAX = 32 << 20;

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

function nextPart(file: Reader): { type: number; hash: string; body: Reader } {
  if (file.take(4).toHex() !== MAGIC) throw invalid("is not in Automerge's format");
  const checksum = file.take(4).toHex();
  const [stored] = file.take(1);
  if (stored > Type.DEFLATED_CHANGE) throw invalid(`has a part of the unknown type ${stored}`);
  const body = stored === Type.DEFLATED_CHANGE ? inflate(file.sized()) : file.sized();
  const type = Math.min(stored, Type.CHANGE);
  const header = [type];
  for (let rest = body.length; header.length === 1 || rest > 0; rest >>= 7) {
    header.push(rest > 127 ? rest | 128 : rest);
  }
  const hash = sha256(concatenate([Uint8Array.from(header), body])).toHex();
  if (!hash.startsWith(checksum)) throw invalid("has a wrong checksum");
  return { type, hash, body: new Reader(body) };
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

function inflate(bytes: Uint8Array): Uint8Array {
  try {
    return inflateRawSync(bytes, { maxOutputLength: INFLATED_BYTES_MAX });
  } catch {
    throw invalid(`does not decompress to at most ${INFLATED_BYTES_MAX} bytes`);
  }
}

function invalid(fault: string): NineError {
  return new NineError("EINVAL", `The data ${fault}`);
}

interface Column {
  readonly kind: number;
  readonly length: number;
}

class Reader {
  at = 0;

  constructor(readonly bytes: Uint8Array) {}

  get isAtEnd(): boolean {
    return this.at === this.bytes.length;
  }

  take(length: number): Uint8Array {
    if (length > this.bytes.length - this.at) throw invalid("is cut short");
    return this.bytes.subarray(this.at, this.at += length);
  }

  /** LEB128. */
  number(isSigned = false): number {
    let value = 0;
    for (let scale = 1; scale < 2 ** 70; scale *= 128) {
      const [byte] = this.take(1);
      value += (byte & 127) * scale;
      if (byte < 128) return isSigned && byte & 64 ? value - scale * 128 : value;
    }
    throw invalid("has a number of more than 64 bits");
  }

  sized(): Uint8Array {
    return this.take(this.number());
  }

  list<T>(read: () => T): T[] {
    const length = this.number();
    if (length > Math.min(this.bytes.length - this.at, 1e6)) throw invalid("is cut short");
    return Array.from({ length }, read);
  }

  hashes(): Heads {
    return this.list(() => this.take(32).toHex());
  }

  columns(): Column[] {
    return this.list(() => ({ kind: this.number(), length: this.number() }));
  }
}
