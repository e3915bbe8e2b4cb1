import { S } from "../../9p/qid.ts";
import { killPoint } from "../../lib/supervisor/mod.ts";
import { LOG } from "../guard/mod.ts";
import type { LogDamage, LogReader, LogRecord } from "../log/mod.ts";
import { type CreateFile, decode, type Logged, type Operation } from "../operation/mod.ts";
import type { IndexWriter } from "../store/mod.ts";
import type { LostWrite, Together } from "../volume/mod.ts";
import type { Applier } from "./applier.ts";
import type { UnsettledWrites } from "./unsettled_writes.ts";
import { bytesOf } from "../ingest/mod.ts";
import { isName } from "../entries/mod.ts";

/** The most operations, and bytes of payload, in one transaction. */
const OPERATIONS_MAX = 5000;
const BYTES_MAX = 64 * 1024 * 1024;
/** The operations of one journal record span about this long at most. */
const RECORD_SEC_MAX = 1;

/** The result of applying one transaction's worth of the log. */
export interface AppliedBatch {
  /** The number of the last applied operation. */
  readonly applied: number;
  readonly operations: number;
  readonly bytes: number;
  /** The time of the last operation in seconds since 1970, if there was one. */
  readonly sec: number | undefined;
  /** The segment of the last operation, if there was one. */
  readonly segment: number | undefined;
  readonly isRestored: boolean;
}

/**
 * Reads operations from the log: in batches of one transaction and, after a restart, the unsettled writes
 * again. It reports damaged records, and loses as little as possible to them.
 */
export class LoggedOperations {
  readonly #log: LogReader;
  readonly #index: IndexWriter;
  readonly #unsettled: UnsettledWrites;
  #lost: LostWrite[] = [];

  constructor(log: LogReader, index: IndexWriter, unsettled: UnsettledWrites) {
    this.#log = log;
    this.#index = index;
    this.#unsettled = unsettled;
  }

  /**
   * Applies a batch of the operations `from`…`last` in the open transaction. Adds any damage that it finds to
   * `damage`.
   */
  apply(
    applier: Applier,
    from: number,
    last: number,
    damage: string[],
    together: readonly Together[],
  ): AppliedBatch {
    let applied = from - 1;
    let operations = 0;
    let bytes = 0;
    let since: number | undefined;
    let time: number | undefined;
    let lastSegment: number | undefined;
    let isRestored = false;
    let isLater = false;
    const mayEnd = () => !together.some(({ from, to }) => applied > from && applied < to);
    const onDamage = (found: LogDamage) => {
      const { first, last } = found;
      const outcome = this.#takeDamaged(found, applier);
      damage.push(outcome ?? `Operations ${first} to ${last} are damaged in the log and were skipped`);
      if (!found.isMended) applied = Math.max(applied, last);
    };
    for (const record of this.#log.records(from, { to: last, onDamage, mends: true })) {
      const { number, type, payload, segment } = record;
      const operation = decode(type, payload);
      // History takes its times from records, so a backlog must not put operations far apart in time into
      // one.
      const { sec } = operation.time;
      if (since !== undefined && Math.abs(sec - since) > RECORD_SEC_MAX && mayEnd()) break;
      since ??= sec;
      if (operation.kind === "restore" && (applied >= from || this.#unsettled.isAnyNew)) {
        // A restore reads committed rows. So settle all files that can be, and start it in the next
        // transaction.
        for (const ino of this.#unsettled.inos) applier.settle(ino);
        isLater = true;
        break;
      }
      killPoint();
      applier.apply(operation, placeOf(record, operation));
      isRestored ||= operation.kind === "restore";
      applied = number;
      time = sec;
      lastSegment = segment;
      bytes += operation.kind === "chunks" ? bytesOf(operation.table) : payload.byteLength;
      const isBoundary = operation.kind === "snapshot";
      if (isBoundary || (++operations >= OPERATIONS_MAX || bytes >= BYTES_MAX) && mayEnd()) break;
    }
    // Operations that are missing from the log will never arrive, so skip them.
    if (applied < from && !isLater) applied = last;
    return { applied, operations, bytes, sec: time, segment: lastSegment, isRestored };
  }

  /** After a restart, reloads the writes of unsettled files from the log, up to operation `applied`. */
  resume(applied: number, damage: string[]): void {
    const unsettled = this.#index.unsettled();
    if (unsettled.size === 0) return;
    for (const ino of unsettled.keys()) this.#unsettled.resume(ino);
    const from = Math.min(...unsettled.values());
    const onDamage = (found: LogDamage) => {
      const { first, last } = found;
      const outcome = this.#takeDamaged(found, undefined, unsettled);
      damage.push(
        outcome ?? `Operations ${first} to ${last} are damaged in the log: the data that they wrote is lost`,
      );
    };
    for (const record of this.#log.records(from, { to: applied, onDamage, mends: true })) {
      const { number, type, payload } = record;
      const operation = decode(type, payload);
      const { kind } = operation;
      if (kind !== "write" && kind !== "attributes" && kind !== "file" && kind !== "chunks") continue;
      const first = unsettled.get(operation.ino);
      if (first === undefined || number < first) continue;
      this.#unsettled.note(operation, placeOf(record, operation));
    }
  }

  /** Returns the writes that were found damaged since the last call. */
  takeLost(): LostWrite[] {
    const lost = this.#lost;
    this.#lost = [];
    return lost;
  }

  /**
   * Salvages a damaged record and describes the outcome, or returns undefined if it is wholly lost. If only
   * the data of a write is damaged, the file and range are known, and only reads of that range fail.
   */
  #takeDamaged(
    { first, last, isMended, found, segment, offset, bytes }: LogDamage,
    applier: Applier | undefined,
    unsettled?: ReadonlyMap<number, number>,
  ): string | undefined {
    if (isMended) return `Operation ${first} was damaged in the log, and is repaired`;
    if (first !== last || found === undefined) return undefined;
    try {
      const operation = decode(found.type, found.payload);
      if (operation.kind !== "write" && operation.kind !== "file") return undefined;
      const { ino, bytes: written } = operation;
      const start = operation.kind === "write" ? operation.offset : 0;
      const creates = operation.kind === "file" && applier !== undefined;
      const fits = creates ? this.#isNewFile(operation) : this.#typeOf(ino) === S.IFREG;
      if (!fits || !Number.isSafeInteger(start) || start < 0) return undefined;
      const from = unsettled?.get(ino);
      if (unsettled !== undefined && (from === undefined || first < from)) return undefined;
      const lost =
        `The ${written.byteLength} bytes at ${start} that operation ${first} wrote to file ${ino} are ` +
        `damaged in ${LOG}: write them again`;
      const position = offset + bytes - written.byteLength;
      if (creates) applier.apply(operation, { number: first, segment, position }, lost);
      else this.#unsettled.note(operation, { number: first, segment, position }, lost);
      this.#lost.push({ number: first, ino, reason: lost });
      return lost;
    } catch {
      // The operation's fields are damaged too.
      return undefined;
    }
  }

  /** Whether the unverified fields of a damaged record make sense. */
  #isNewFile({ ino, eid, parent, name, mode, time, atime, mtime }: CreateFile): boolean {
    return [ino, eid].every((number) => number > 0 && number < 2 ** 48 && number % 2 === 0) &&
      [time, atime, mtime].every(({ sec, nsec }) =>
        Number.isInteger(sec) && Math.abs(sec) <= 2 ** 51 && nsec < 1e9
      ) &&
      (mode & S.IFMT) === S.IFREG && isName(name) && this.#typeOf(parent) === S.IFDIR &&
      this.#typeOf(ino) === 0;
  }

  #typeOf(ino: number): number {
    return (this.#index.node(ino)?.mode ?? 0) & S.IFMT;
  }
}

/** A write's data is either in a spool or at the end of its record. */
function placeOf({ number, payload, segment, offset, body }: LogRecord, operation: Operation): Logged {
  if (body !== undefined) return { number, ...body };
  const bytes = "bytes" in operation ? operation.bytes.byteLength : 0;
  return { number, segment, position: offset + payload.byteLength - bytes };
}
