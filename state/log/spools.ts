import { crc32 } from "node:zlib";
import type { Disk, DiskFile } from "../disk/mod.ts";
import { Errno, errnoOf, NineError } from "../../os/mod.ts";
import { get32, get64, put32, put64 } from "./record.ts";

/**
 * A spool is a file beside the segments with the bodies of one stream's records back to back, and nothing else. Large
 * contents go there, so that the file can become a pack without being written again. It is named by the number of its
 * first record, and never changes once its stream has ended.
 *
 * A record whose body is in a spool has this bit in its type, and in place of the body, numbers little-endian:
 *
 *     spool[8] offset[8] length[4] crc32[4]
 */
export const SPOOLED = 0x80;
const REFERENCE_BYTES = 24;

/** A lent spool has no first record yet, so it gets a random number beyond all records. */
const LENT_FROM = 2 ** 51;
const SPOOL_NAME = /^\d{10,16}\.spool$/;

/** Where the body of a record is. */
export interface SpoolLocation {
  /** The spool's number, negated: reads take it in place of a segment. */
  readonly segment: number;
  readonly position: number;
}

/** The path of the spool that a negative segment number stands for. */
export function spoolPath(folder: string, segment: number): string {
  return `${folder}/${String(-segment).padStart(10, "0")}.spool`;
}

/** Reads spools. */
export class SpoolReader {
  protected readonly disk: Disk;
  protected readonly folder: string;
  protected readonly files = new Map<number, DiskFile>();
  #payload = new Uint8Array(0);

  constructor(disk: Disk, folder: string) {
    this.disk = disk;
    this.folder = folder;
  }

  /** Fills `into`. Throws EIO if the spool is missing or too short. */
  read(segment: number, position: number, into: Uint8Array): void {
    if (this.#pread(segment, position, into) === into.length) return;
    throw new NineError(
      "EIO",
      `${spoolPath(this.folder, segment)} lacks the ${into.length} bytes at ${position}`,
    );
  }

  /** The full payload of a spooled record, as a view that is valid until the next call. */
  expand(stored: Uint8Array): { payload: Uint8Array; body: SpoolLocation; isWhole: boolean } {
    const head = stored.length - REFERENCE_BYTES;
    const body = { segment: -get64(stored, head), position: get64(stored, head + 8) };
    const length = head + get32(stored, head + 16);
    if (this.#payload.length < length) this.#payload = new Uint8Array(length);
    const payload = this.#payload.subarray(0, length);
    payload.set(stored.subarray(0, head));
    const bytes = payload.subarray(head);
    const isWhole = this.#pread(body.segment, body.position, bytes) === bytes.length &&
      crc32(bytes) === get32(stored, head + 20);
    return { payload, body, isWhole };
  }

  /** Closes all files; reading opens them again. */
  close(): void {
    for (const file of this.files.values()) file.close();
    this.files.clear();
  }

  [Symbol.dispose](): void {
    this.close();
  }

  protected file(segment: number): DiskFile {
    return this.files.getOrInsertComputed(segment, () => this.disk.open(spoolPath(this.folder, segment)));
  }

  #pread(segment: number, position: number, into: Uint8Array): number {
    try {
      return this.file(segment).pread(into, position);
    } catch (thrown) {
      if (errnoOf(thrown) === Errno.ENOENT) return 0;
      throw thrown;
    }
  }
}

interface Spool {
  readonly segment: number;
  /** No record after this number refers to the spool. */
  last: number;
  end: number;
  /** Whether the spool has unsynced bytes. */
  isDirty: boolean;
}

/** The spools of a log that is open for appending. */
export class Spools extends SpoolReader {
  readonly #all = new Map<number, Spool>();
  /** The spools that still grow, by stream. */
  readonly #growing = new Map<number, Spool>();
  #isFolderDirty = false;

  /** Opens the spools of a log that ends with record `last` and is durable up to `synced`. */
  constructor(disk: Disk, folder: string, last: number, synced: number) {
    super(disk, folder);
    for (const name of disk.list(folder).filter((name) => SPOOL_NAME.test(name))) {
      const segment = -parseInt(name, 10);
      if (-segment > last && -segment < LENT_FROM) disk.remove(`${folder}/${name}`);
      else this.#all.set(segment, { segment, last, end: this.file(segment).size(), isDirty: synced < last });
    }
  }

  get isAny(): boolean {
    return this.#all.size > 0;
  }

  get bytes(): number {
    return this.#all.values().reduce((sum, { end }) => sum + end, 0);
  }

  /** Writes the body of record `number`. Returns its place, and the reference that the record holds. */
  append(stream: number, number: number, body: Uint8Array): { place: SpoolLocation; reference: Uint8Array } {
    const spool = this.#growing.get(stream) ?? this.#begin(stream, number);
    const { segment, end: position } = spool;
    // The next body overwrites any bytes that a failed write leaves past the end.
    this.file(segment).pwrite(body, position);
    spool.end += body.length;
    spool.last = number;
    spool.isDirty = true;
    const reference = new Uint8Array(REFERENCE_BYTES);
    put64(reference, 0, -segment);
    put64(reference, 8, position);
    put32(reference, 16, body.length);
    put32(reference, 20, crc32(body));
    return { place: { segment, position }, reference };
  }

  /** Makes an empty spool that the caller fills. It stays until `release`, or else until the next opening has replayed the log. */
  lend(): { segment: number; path: string } {
    const segment = -LENT_FROM - Math.floor(Math.random() * LENT_FROM);
    const path = spoolPath(this.folder, segment);
    this.files.set(segment, this.disk.open(path, { create: true, exclusive: true }));
    this.#all.set(segment, { segment, last: Infinity, end: 0, isDirty: false });
    return { segment, path };
  }

  async syncLent(segment: number): Promise<void> {
    await Promise.all([this.file(segment).sync(), this.disk.syncFolder(this.folder)]);
  }

  /** No record after `last` refers to this lent spool. Without `last`, none does. */
  release(segment: number, last: number | undefined): void {
    const spool = this.#all.get(segment)!;
    if (last === undefined) this.#remove(spool);
    else Object.assign(spool, { last, end: this.file(segment).size() });
  }

  /** Removes a spool begun for record `number`, whose append failed. The next record reuses the number. */
  abort(number: number): void {
    const spool = this.#all.get(-number);
    if (spool !== undefined) this.#remove(spool);
  }

  /** The next body of that stream, or of any stream, begins a new spool. */
  end(stream?: number): void {
    if (stream === undefined) this.#growing.clear();
    else this.#growing.delete(stream);
  }

  /** Makes durable all bodies that were appended before the call. */
  async sync(): Promise<void> {
    const syncs = this.#isFolderDirty ? [this.disk.syncFolder(this.folder)] : [];
    this.#isFolderDirty = false;
    for (const spool of this.#all.values()) {
      if (spool.isDirty) syncs.push(this.file(spool.segment).sync());
      spool.isDirty = false;
    }
    await Promise.all(syncs);
  }

  /** Removes the spools that no record after `upTo` refers to. */
  drop(upTo: number): void {
    for (const spool of this.#all.values()) if (spool.last <= upTo) this.#remove(spool);
  }

  #begin(stream: number, number: number): Spool {
    const spool = { segment: -number, last: number, end: 0, isDirty: false };
    const path = spoolPath(this.folder, spool.segment);
    this.files.set(spool.segment, this.disk.open(path, { create: true, exclusive: true }));
    this.#all.set(spool.segment, spool);
    this.#growing.set(stream, spool);
    this.#isFolderDirty = true;
    return spool;
  }

  #remove(spool: Spool): void {
    for (const [stream, growing] of this.#growing) if (growing === spool) this.#growing.delete(stream);
    this.files.get(spool.segment)?.close();
    this.files.delete(spool.segment);
    this.#all.delete(spool.segment);
    this.disk.remove(spoolPath(this.folder, spool.segment));
  }
}
