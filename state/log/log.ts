import type { Disk } from "../disk/mod.ts";
import { concatenate } from "../../lib/concatenate.ts";
import { NineError, reasonOf } from "../../os/mod.ts";
import type { LogDamage } from "./damage.ts";
import { LogReader, type LogRecord } from "./log_reader.ts";
import { encodeTrailer, PADDING_BYTES_MAX, TRAILER_BYTES, writeZeros } from "./padding.ts";
import { PAYLOAD_MAX, RECORD_HEADER, seal } from "./record.ts";
import { type KeptSegment, recover, type TornTail } from "./recovery.ts";
import { encodeHeader, SEGMENT_HEADER, segmentName, writeMark } from "./segment.ts";
import { SPOOLED, type SpoolLocation, Spools } from "./spools.ts";

export interface LogOptions {
  /** Records up to this number are no longer needed, and the log continues after it. The default is 0. */
  readonly after?: number;
  /** If this is below `after`, the files of earlier records stay on the disk until `drop` reaches `after`. */
  readonly needless?: number;
  /** The size at which a new segment begins. The default is 64 MiB. */
  readonly segmentBytes?: number;
  /** Returns a different 32-bit salt for each segment. The default is random. */
  readonly salt?: () => number;
}

/** Where an appended record is, so that its payload can be read back. */
export interface LogLocation {
  readonly number: number;
  readonly segment: number;
  /** Where the payload starts in the segment, for `read`. */
  readonly offset: number;
}

const SEGMENT_BYTES = 64 << 20;
/** A body of at least this size gets its own write, instead of being copied after its header. */
const SEPARATE_BODY_MIN = 16384;
const BLOCK_BYTES = 4096;
const SCRATCH = RECORD_HEADER + SEPARATE_BODY_MIN;
/** Padding begins after this many small fsyncs in a row. For larger ones, writing twice costs more than it saves. */
const SMALL_FSYNCS_MIN = 8;
const SMALL_FSYNC_BYTES_MAX = 96 << 10;
/** The padding has room for this many more fsyncs like the last. */
const PADDED_FSYNCS = 32;

/**
 * The operation log, a write-ahead log of consecutively numbered records in segment files. A record is a type
 * byte and a payload, both opaque to this layer.
 *
 * `append` returns once the record is in the kernel, so it survives a crash of the process. `sync` waits for
 * the disk. After a power loss the log holds all synced records, and a prefix of the others.
 */
export class Log {
  /** The unsynced tail that was truncated when the log was opened. */
  readonly torn: TornTail | undefined;
  /** The damage found on opening. Fully durable segments are checked only when they are replayed. */
  readonly damage: readonly LogDamage[];
  readonly #disk: Disk;
  readonly #folder: string;
  /** The segments from before the opening point, which are not read, and the last record that they may hold. */
  readonly #skipped: { readonly paths: string[]; readonly last: number };
  readonly #segmentBytes: number;
  readonly #salt: () => number;
  readonly #segments = new Map<number, KeptSegment>();
  readonly #spools: Spools;
  /** Segments that may have changes that are not durable, oldest first, without the current one. */
  #unsyncedSegments: KeptSegment[] = [];
  #current!: KeptSegment;
  #nextSegment: number;
  #isFolderDirty = false;
  #last: number;
  #synced: number;
  /** The size of the current segment with its padding, or 0 if it has none. */
  #paddedEnd = 0;
  #isHeaderBehind = false;
  #smallFsyncs = 0;
  #bytesSinceFsync = 0;
  #running: Promise<void> | undefined;
  #waiting: Promise<void> | undefined;
  #failed: NineError | undefined;
  readonly #scratch = new Uint8Array(SCRATCH + TRAILER_BYTES);
  readonly #trailer = this.#scratch.subarray(SCRATCH);

  /** Opens or creates a log. Truncates a torn tail, and removes the segments that are no longer needed. */
  constructor(
    disk: Disk,
    folder: string,
    { after = 0, needless = after, segmentBytes = SEGMENT_BYTES, salt }: LogOptions = {},
  ) {
    this.#disk = disk;
    this.#folder = folder;
    this.#segmentBytes = segmentBytes;
    this.#salt = salt ?? (() => crypto.getRandomValues(new Uint32Array(1))[0]);
    disk.makeFolder(folder);
    this.#skipped = { paths: [], last: after };
    const found = recover(disk, folder, after, (path) => {
      if (needless < after) this.#skipped.paths.push(path);
      else disk.remove(path);
    });
    this.torn = found.torn;
    this.damage = found.damage;
    this.#nextSegment = found.nextSegment;
    this.#last = Math.max(found.last, after);
    this.#synced = found.synced;
    this.#spools = new Spools(disk, folder, this.#last, this.#synced);
    this.#spools.drop(needless);
    for (const segment of found.segments) this.#segments.set(segment.index, segment);
    const last = found.segments.at(-1);
    if (last === undefined || last.last < this.#last) {
      // The log is empty, or has no needed record, or has lost durable records from its end.
      if (found.last <= after) { for (const segment of found.segments) this.#remove(segment); }
      this.#roll();
    } else {
      this.#unsyncedSegments = found.segments.filter((segment) =>
        segment !== last && segment.last >= found.synced
      );
      // The folder may not have been synced since the last segment was created.
      this.#isFolderDirty = true;
      this.#current = last;
    }
  }

  /** The number of the last record, or `first` − 1 if there is none. */
  get last(): number {
    return this.#last;
  }

  /** All records up to this number are durable. */
  get synced(): number {
    return this.#synced;
  }

  /** The number of the oldest record that is still kept. */
  get first(): number {
    return this.#segments.values().next().value!.first;
  }

  /** The total size of all segments and spools. */
  get bytes(): number {
    let bytes = this.#spools.bytes + Math.max(0, this.#paddedEnd - this.#current.end);
    for (const { end } of this.#segments.values()) bytes += end;
    return bytes;
  }

  /**
   * Appends a record whose payload is `head` followed by `body`. The caller may reuse both afterwards. If it
   * throws (ENOSPC, EIO), the log is unchanged and later appends may succeed.
   */
  append(type: number, head: Uint8Array, body?: Uint8Array): LogLocation {
    if (this.#failed !== undefined) throw this.#failed;
    const length = head.length + (body === undefined ? 0 : body.length);
    if (length > PAYLOAD_MAX) {
      throw new NineError("EMSGSIZE", `A record of ${length} bytes; the limit is ${PAYLOAD_MAX}`);
    }
    let segment = this.#current;
    if (segment.end + RECORD_HEADER + length > this.#segmentBytes && segment.end > SEGMENT_HEADER) {
      segment = this.#roll();
    }
    const offset = segment.end;
    if (offset + RECORD_HEADER + length + TRAILER_BYTES > this.#paddedEnd) this.#unpad();
    const number = this.#last + 1;
    try {
      this.#write(segment, number, type, head, body);
    } catch (thrown) {
      this.#discardPartial(segment);
      throw thrown;
    }
    segment.end = offset + RECORD_HEADER + length;
    segment.last = number;
    this.#bytesSinceFsync += RECORD_HEADER + length;
    this.#last = number;
    return { number, segment: segment.index, offset: offset + RECORD_HEADER };
  }

  /**
   * Like `append`, but appends the body to the spool of `stream`. A log that uses streams takes only types
   * below 128.
   */
  appendSpooled(
    type: number,
    head: Uint8Array,
    body: Uint8Array,
    stream: number,
  ): SpoolLocation & { number: number } {
    if (this.#failed !== undefined) throw this.#failed;
    const number = this.#last + 1;
    try {
      const { place, reference } = this.#spools.append(stream, number, body);
      if (!this.#current.hasSpools) this.#roll();
      this.append(type + SPOOLED, concatenate([head, reference]));
      return { number, ...place };
    } catch (thrown) {
      this.#spools.abort(number);
      throw thrown;
    }
  }

  /** For spools that are filled before their records are appended. */
  get spools(): Pick<Spools, "lend" | "syncLent" | "release"> {
    return this.#spools;
  }

  /** Ends one stream, or all. The spool of an ended stream never changes again. */
  endStream(stream?: number): void {
    this.#spools.end(stream);
  }

  /**
   * Resolves when every record appended before the call is durable. This is a group commit: one fdatasync
   * runs at a time, and all callers that arrive meanwhile share the next. After a failure, `sync` and
   * `append` always fail, because the kernel may have dropped any unsynced page.
   */
  async sync(): Promise<void> {
    await this.#joinSync();
    if (this.#isHeaderBehind) this.#markHeader(this.#current);
  }

  /** Like `sync`, for a client that waits. Many small ones make the log pad its segment, which takes up to 2 MiB. */
  fsync(): Promise<void> {
    const bytes = this.#bytesSinceFsync;
    if (bytes > 0 && this.#failed === undefined) {
      this.#bytesSinceFsync = 0;
      this.#smallFsyncs = bytes > SMALL_FSYNC_BYTES_MAX ? 0 : this.#smallFsyncs + 1;
      if (this.#smallFsyncs >= SMALL_FSYNCS_MIN) this.#pad(Math.max(bytes, BLOCK_BYTES));
    }
    return this.#joinSync();
  }

  #joinSync(): Promise<void> {
    if (this.#failed !== undefined) return Promise.reject(this.#failed);
    if (this.#running === undefined) {
      return this.#synced >= this.#last ? Promise.resolve() : this.#running = this.#sync();
    }
    return this.#waiting ??= this.#running.then(() => {
      this.#waiting = undefined;
      // Another caller may just have started a sync. That one covers all of this caller's records.
      return this.#running ?? this.#joinSync();
    });
  }

  /** Fills `into` with bytes of a payload, given their segment and offset. */
  read(segment: number, offset: number, into: Uint8Array): void {
    if (segment < 0) return this.#spools.read(segment, offset, into);
    const found = this.#segments.get(segment);
    if (found === undefined) {
      throw new NineError(
        "EIO",
        `${this.#folder} has no segment ${segment}, which should have ${into.length} bytes`,
      );
    }
    const got = Math.min(into.length, found.end - offset);
    if (got < into.length || found.file.pread(into, offset) < into.length) {
      throw new NineError(
        "EIO",
        `${this.#folder}/${
          segmentName(segment)
        } has ${found.end} bytes: ${into.length} at ${offset} cannot be read`,
      );
    }
  }

  /** The records from number `from` up to the current last one. See `LogReader.records`. */
  *records(from: number, onDamage?: (damage: LogDamage) => void): Generator<LogRecord> {
    using reader = new LogReader(this.#disk, this.#folder);
    yield* reader.records(from, { to: this.#last, onDamage });
  }

  /** Removes the segments in which no record has a number above `upTo`. The current one stays. */
  drop(upTo: number): void {
    this.#spools.drop(upTo);
    if (upTo >= this.#skipped.last) {
      for (const path of this.#skipped.paths.splice(0)) this.#disk.remove(path);
    }
    for (const segment of [...this.#segments.values()]) {
      if (segment === this.#current || segment.last > upTo) return;
      this.#remove(segment);
    }
  }

  /** Begins a new segment, so that the records so far can be dropped while the log grows. */
  endSegment(): void {
    if (this.#failed === undefined && this.#current.end > SEGMENT_HEADER) this.#roll();
  }

  /** Like `drop`, but also drops the current segment if it has no record above `upTo`. */
  async shrink(upTo: number): Promise<void> {
    if (this.#failed !== undefined) return;
    this.drop(upTo);
    if (upTo < this.#last || this.#current.end === SEGMENT_HEADER) return;
    let segment: KeptSegment;
    try {
      segment = this.#roll();
    } catch {
      // The disk has no block for a new segment, so free the blocks of this one. Replay skips unneeded
      // records.
      const { file, end } = this.#current;
      if (end > 2 * BLOCK_BYTES) file.punch?.(BLOCK_BYTES, end - BLOCK_BYTES);
      segment = this.#roll();
    }
    this.#markHeader(segment);
    // After a power loss, a first segment without its header would look like a torn tail.
    await Promise.all([segment.file.sync(), this.#disk.syncFolder(this.#folder)]);
    if (this.#failed === undefined) this.drop(upTo);
  }

  /** Closes the log's files without syncing them. */
  close(): void {
    try {
      this.#unpad();
    } catch {
      // Recovery truncates the padding.
    }
    for (const { file } of this.#segments.values()) file.close();
    this.#spools.close();
    this.#failed ??= new NineError("EBADF", `The log in ${this.#folder} is closed`);
  }

  [Symbol.dispose](): void {
    this.close();
  }

  #write(
    segment: KeptSegment,
    number: number,
    type: number,
    head: Uint8Array,
    body: Uint8Array | undefined,
  ): void {
    const { salt, end: offset, file } = segment;
    const isSeparate = body !== undefined && body.length >= SEPARATE_BODY_MIN;
    const size = RECORD_HEADER + head.length + (body === undefined || isSeparate ? 0 : body.length);
    const record = size <= SCRATCH ? this.#scratch : new Uint8Array(size + TRAILER_BYTES);
    const isPadded = this.#paddedEnd > 0;
    record.set(head, RECORD_HEADER);
    if (isSeparate) {
      // Two writes cost less than a copy of this size. The body goes first: without its header it is ignored.
      seal(record, { salt, offset, number, type, head: head.length, body });
      if (isPadded) this.#writeTrailer(offset + size + body.length);
      file.pwrite(body, offset + size);
    } else {
      if (body !== undefined) record.set(body, RECORD_HEADER + head.length);
      seal(record, { salt, offset, number, type, head: size - RECORD_HEADER, body: undefined });
      if (isPadded) encodeTrailer(record, size, salt + offset + size, this.#synced);
    }
    file.pwrite(record.subarray(0, isPadded && !isSeparate ? size + TRAILER_BYTES : size), offset);
  }

  #writeTrailer(offset: number): void {
    const { file, salt } = this.#current;
    encodeTrailer(this.#trailer, 0, salt + offset, this.#synced);
    file.pwrite(this.#trailer, offset);
  }

  /** Extends the padding if two more fsyncs of `bytes` would not fit. */
  #pad(bytes: number): void {
    const { file, end } = this.#current;
    const start = Math.max(this.#paddedEnd, end + TRAILER_BYTES);
    const paddedEnd = Math.min(end + PADDED_FSYNCS * bytes, end + PADDING_BYTES_MAX, this.#segmentBytes);
    if (start > end + 2 * bytes || paddedEnd <= start) return;
    this.#paddedEnd = paddedEnd;
    try {
      this.#writeTrailer(end);
      writeZeros(file, start, paddedEnd);
    } catch {
      // The fsync needs no padding, so a full disk must not fail it.
      this.#smallFsyncs = 0;
      this.#discardPartial(this.#current);
    }
  }

  #unpad(): void {
    if (this.#paddedEnd === 0) return;
    this.#markHeader(this.#current);
    this.#current.file.truncate(this.#current.end);
    this.#paddedEnd = 0;
  }

  /** Truncates the bytes that a failed append left after the last record. */
  #discardPartial(segment: KeptSegment): void {
    try {
      if (this.#paddedEnd > 0) this.#unpad();
      else segment.file.truncate(segment.end);
    } catch {
      // The bytes are not a whole record, so recovery truncates them, or the next append overwrites them.
    }
  }

  #roll(): KeptSegment {
    this.#unpad();
    const index = this.#nextSegment;
    const salt = this.#salt() >>> 0;
    const first = this.#last + 1;
    const hasSpools = this.#spools.isAny;
    const path = `${this.#folder}/${segmentName(index)}`;
    const file = this.#disk.open(path, { create: true });
    try {
      file.truncate(0);
      file.pwrite(encodeHeader(salt, first, hasSpools), 0);
    } catch (thrown) {
      file.close();
      this.#disk.remove(path);
      throw thrown;
    }
    const before = this.#current;
    // Sync the previous segment even if its records are durable: the truncation of its padding must reach the
    // disk before any later record counts as durable.
    if (before !== undefined) this.#unsyncedSegments.push(before);
    this.#nextSegment = index + 1;
    this.#isFolderDirty = true;
    this.#current = { index, salt, first, hasSpools, file, last: first - 1, end: SEGMENT_HEADER };
    this.#segments.set(index, this.#current);
    return this.#current;
  }

  async #sync(): Promise<void> {
    const last = this.#last;
    const current = this.#current;
    const behind = this.#unsyncedSegments.slice();
    const isFolderDirty = this.#isFolderDirty;
    this.#isFolderDirty = false;
    try {
      if (this.#spools.isAny) await this.#spools.sync();
      for (const segment of [...behind, current]) {
        if (segment === current && isFolderDirty) await this.#disk.syncFolder(this.#folder);
        // A segment that was dropped meanwhile needs no sync.
        if (this.#segments.has(segment.index)) await segment.file.sync();
      }
    } catch (thrown) {
      this.#failed ??= new NineError(
        "EIO",
        `${reasonOf(thrown)}; the log accepts no records until it is opened again`,
      );
      throw this.#failed;
    } finally {
      this.#running = undefined;
    }
    this.#unsyncedSegments = this.#unsyncedSegments.filter((segment) => !behind.includes(segment));
    this.#synced = last;
    if (this.#paddedEnd === 0) return this.#markHeader(current);
    this.#isHeaderBehind = true;
    try {
      this.#writeTrailer(this.#current.end);
    } catch {
      this.#markHeader(current);
    }
  }

  #markHeader(segment: KeptSegment): void {
    this.#isHeaderBehind = false;
    try {
      writeMark(segment.file, this.#synced);
    } catch {
      // Durability does not depend on the mark. At worst, recovery mistakes a recent bit flip for a torn
      // tail.
    }
  }

  #remove(segment: KeptSegment): void {
    segment.file.close();
    this.#disk.remove(`${this.#folder}/${segmentName(segment.index)}`);
    this.#segments.delete(segment.index);
    this.#unsyncedSegments = this.#unsyncedSegments.filter((other) => other !== segment);
  }
}
