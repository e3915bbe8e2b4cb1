import type { Disk, DiskFile } from "../disk/mod.ts";
import { Errno, NineError } from "../../os/mod.ts";
import { damageError, type LogDamage } from "./damage.ts";
import { repairBitFlip } from "./repair_bit_flip.ts";
import { lengthAt, RECORD_HEADER } from "./record.ts";
import { Scan } from "./scan.ts";
import { readHeader, readMark, type SegmentHeader, segmentName, segmentsIn } from "./segment.ts";
import { SPOOLED, type SpoolLocation, SpoolReader } from "./spools.ts";

/**
 * A record as it was appended. `payload` is a view that is valid until the next record: copy it to keep it.
 */
export interface LogRecord {
  readonly number: number;
  readonly type: number;
  readonly payload: Uint8Array;
  readonly segment: number;
  /** Where the payload starts in the segment, for `read`. */
  readonly offset: number;
  /** The body's place, if it is in a spool. `payload` includes the body either way. */
  readonly body?: SpoolLocation;
}

export interface RecordsOptions {
  /** The last number to read. By default, reading goes to the end of the log. */
  readonly to?: number;
  readonly onDamage?: (damage: LogDamage) => void;
  /** Repairs single flipped bits on disk, and reports them with `isMended`. Needs write access. */
  readonly mends?: boolean;
}

interface OpenSegment {
  readonly file: DiskFile;
  /** Undefined if the header is damaged. */
  readonly header: SegmentHeader | undefined;
}

/**
 * Reads a log that this or another isolate writes. It sees everything appended so far. A caller that knows
 * the last complete record should pass it as `to`, because the next one may be half written.
 */
export class LogReader {
  readonly #disk: Disk;
  readonly #folder: string;
  readonly #open = new Map<number, OpenSegment>();
  readonly #spools: SpoolReader;
  /**
   * Where the last call of `records` stopped, so that the next can resume. Unset while a call is using it.
   */
  #place: { segment: number; scan: Scan } | undefined;

  constructor(disk: Disk, folder: string) {
    this.#disk = disk;
    this.#folder = folder;
    this.#spools = new SpoolReader(disk, folder);
  }

  /**
   * Yields the records from number `from` on, in order and verified. Damaged records are skipped and reported
   * to `onDamage`, or thrown as EIO without it. Records that were already dropped count as damage.
   */
  *records(
    from: number,
    { to = Infinity, onDamage, mends = false }: RecordsOptions = {},
  ): Generator<LogRecord> {
    const segment = this.#startOf(from);
    if (segment === undefined) return;
    const { header, file } = this.#segment(segment);
    let scan = this.#place?.segment === segment ? this.#place.scan : undefined;
    if (scan?.expected === from) scan.refresh();
    else if (scan?.number === from) {
      // The caller stopped at a record that was already yielded, and wants that record again.
      scan = new Scan(file, header!.salt, from, scan.payloadAt - RECORD_HEADER);
    } else scan = new Scan(file, header!.salt, header!.first);
    this.#place = undefined;
    if (scan.expected > from) {
      this.#report({ segment, offset: 0, bytes: 0, first: from, last: scan.expected - 1 }, onDamage);
    }
    yield* this.#from(scan, segment, from, to, onDamage, mends);
  }

  /**
   * Fills `into` with bytes of a payload, given their segment and offset. The bytes are not verified again:
   * this process has either written the record or verified it on replay.
   */
  read(segment: number, offset: number, into: Uint8Array): void {
    if (segment < 0) return this.#spools.read(segment, offset, into);
    const got = this.#segment(segment).file.pread(into, offset);
    if (got < into.length) {
      throw new NineError(
        "EIO",
        `${this.#path(segment)} ends ${into.length - got} bytes before the ${into.length} at ${offset}`,
      );
    }
  }

  /** The highest record number that is marked as durable. */
  get synced(): number {
    let synced = 0;
    for (const index of segmentsIn(this.#disk, this.#folder)) {
      const file = this.#disk.open(this.#path(index));
      synced = Math.max(synced, readMark(file));
      file.close();
    }
    return synced;
  }

  /** Closes the files that were dropped from the log, which frees their space. */
  forgetDropped(): void {
    this.forgetBefore(segmentsIn(this.#disk, this.#folder)[0] ?? Infinity);
  }

  /** Closes the segments before this one, and all spools. */
  forgetBefore(segment: number): void {
    this.#spools.close();
    if (this.#place !== undefined && this.#place.segment < segment) this.#place = undefined;
    for (const [index, { file }] of this.#open) {
      if (index >= segment) continue;
      file.close();
      this.#open.delete(index);
    }
  }

  close(): void {
    this.forgetBefore(Infinity);
  }

  [Symbol.dispose](): void {
    this.close();
  }

  *#from(
    scan: Scan,
    segment: number,
    from: number,
    to: number,
    onDamage: ((damage: LogDamage) => void) | undefined,
    mends: boolean,
  ): Generator<LogRecord> {
    // Damage before the wanted records does not matter.
    const report = (damage: LogDamage) => {
      if (damage.last >= from) this.#report({ ...damage, first: Math.max(damage.first, from) }, onDamage);
    };
    try {
      while (scan.expected <= to) {
        const expected = scan.expected;
        const offset = scan.at;
        const found = scan.next();
        if (found === "record") {
          if (scan.number < from) continue;
          const { number, type, payload, payloadAt } = scan;
          if (type < SPOOLED || !this.#segment(segment).header!.hasSpools) {
            yield { number, type, payload, segment, offset: payloadAt };
            continue;
          }
          const { isWhole, ...expanded } = this.#spools.expand(payload);
          const record = { ...expanded, number, type: type - SPOOLED, segment, offset: payloadAt };
          const bytes = scan.at - offset;
          if (isWhole) yield record;
          else report({ segment, offset, bytes, first: number, last: number, found: record });
          continue;
        }
        if (
          found === "bad" && mends && expected >= from &&
          repairBitFlip(scan.file, offset, scan.salt, expected)
        ) {
          scan.refresh();
          report({ segment, offset, bytes: 1, first: expected, last: expected, isMended: true });
          continue;
        }
        let bytes = scan.size - offset;
        if (found === "bad" && scan.resume()) {
          bytes = scan.at - offset;
          const place = { segment, offset, bytes, first: expected, last: scan.expected - 1 };
          report({ ...place, found: foundAt(scan.file, place) });
          continue;
        }
        const next = this.#following(segment);
        if (next === undefined) {
          // If the caller gave `to`, records that are missing from the end are damage too.
          const last = to === Infinity ? expected : to;
          if (found === "bad" || to !== Infinity) {
            const place = { segment, offset, bytes, first: expected, last };
            report({ ...place, found: foundAt(scan.file, place) });
          }
          return;
        }
        const { file, header } = this.#segment(next);
        // Bad bytes between consecutive records are padding whose truncation a power loss undid.
        if (header!.first !== expected) {
          report({ segment, offset, bytes, first: expected, last: header!.first - 1 });
        }
        segment = next;
        scan = new Scan(file, header!.salt, header!.first);
      }
    } finally {
      this.#place = { segment, scan };
    }
  }

  #report(damage: LogDamage, onDamage: ((damage: LogDamage) => void) | undefined): void {
    if (onDamage === undefined) throw damageError(this.#folder, damage);
    onDamage(damage);
  }

  /** The last segment that starts at or before `number`, or else the oldest. */
  #startOf(number: number): number | undefined {
    const place = this.#place;
    if (place !== undefined && (place.scan.expected === number || place.scan.number === number)) {
      if (this.#open.has(place.segment)) return place.segment;
    }
    let start: number | undefined;
    for (const index of segmentsIn(this.#disk, this.#folder)) {
      // The writer may have dropped it since the listing.
      const header = this.#exists(index) ? this.#segment(index).header : undefined;
      if (header === undefined) continue;
      if (header.first > number && start !== undefined) break;
      start = index;
    }
    return start;
  }

  /** The next segment with a good header. */
  #following(segment: number): number | undefined {
    if (this.#exists(segment + 1) && this.#segment(segment + 1).header !== undefined) return segment + 1;
    return segmentsIn(this.#disk, this.#folder).find((index) =>
      index > segment && this.#segment(index).header !== undefined
    );
  }

  #exists(segment: number): boolean {
    try {
      this.#segment(segment);
      return true;
    } catch (thrown) {
      if (thrown instanceof NineError && thrown.errno === Errno.ENOENT) return false;
      throw thrown;
    }
  }

  #segment(index: number): OpenSegment {
    const known = this.#open.get(index);
    if (known !== undefined) return known;
    const path = this.#path(index);
    const file = this.#disk.open(path);
    const found = { file, header: readHeader(file, path) };
    // A segment without a header is unreadable. It is not cached, since the header may still be on its way.
    if (found.header === undefined) file.close();
    else this.#open.set(index, found);
    return found;
  }

  #path(segment: number): string {
    return `${this.#folder}/${segmentName(segment)}`;
  }
}

/** The type and payload of a single damaged record, if its length field matches the damaged range. */
function foundAt(file: DiskFile, { offset, bytes, first, last }: LogDamage): LogDamage["found"] {
  const record = new Uint8Array(bytes);
  if (first !== last || file.pread(record, offset) < RECORD_HEADER) return undefined;
  if (RECORD_HEADER + lengthAt(record, 0) !== bytes) return undefined;
  return { type: record[16], payload: record.subarray(RECORD_HEADER) };
}
