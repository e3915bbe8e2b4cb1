import { crc32 } from "node:zlib";
import type { Disk, DiskFile } from "../disk/mod.ts";
import { NineError } from "../../os/mod.ts";
import { DATABASE, DATABASE_LOG, GUARD, PACKS } from "./layout.ts";
import { readWal } from "./database_wal.ts";

/**
 * The format of the guard file, with little-endian numbers:
 *
 *     magic[8] pageSize[4] pages[4] applied[8] salt[4+4] frames[4] crc32[4]     at 0, and again at 2048
 *
 * Then, from offset 4096 on, for each group of 16 database pages:
 *
 *     crc32[4] whole[4] sums[16*4] parityCrc32[4] parity[pageSize]
 *
 * `whole` is the CRC-32 of the whole group, `sums` has the CRC-32 of each page, and `parity` is the XOR of
 * the pages. The first CRC covers `whole` and `sums`. Pages past the end of the database count as zeros.
 */
const MAGIC = "LUX9GRD1";
const HEADER_BYTES = 40;
const HEADER_AT = [0, 2048];
const GROUPS_AT = 4096;
const GROUP = 16;
const SUMS_BYTES = 4 + 4 + GROUP * 4;
const PARITY_AT = SUMS_BYTES + 4;
const PAGE_SIZE = 4096;

/** A read-only check retries this often, at this interval, because a node may be writing. */
const TRIES_MAX = 3;
const TRY_MS = 100;

interface Sums {
  readonly whole: number;
  readonly pages: readonly number[];
}

interface Header {
  readonly pageSize: number;
  /** The number of database pages that the guard covers. */
  readonly pages: number;
  /** The last operation that the database file contains without its WAL. */
  readonly applied: number;
  /** The salt of the WAL that was checkpointed last, and its number of frames at that time. */
  readonly salt: string;
  readonly frames: number;
}

/**
 * Detects and repairs damaged database pages, by checksums and parity. SQLite has no page checksums: after a
 * bit flip in an index it reports that a name does not exist.
 *
 * A page changes only when SQLite's write-ahead log (WAL) is checkpointed. Every checkpoint goes through this
 * class, and the WAL keeps a page until the guard has recorded it. The invariants:
 *
 * 1. Before SQLite opens the database, each page that is not in the WAL matches the guard, or is rebuilt
 *    from the rest of its group.
 * 2. Every operation that was dropped from the operation log is in these pages, so a damaged WAL can
 *    always be discarded.
 * 3. No WAL frame is overwritten before the guard has recorded its page.
 *
 * The guard keeps its descriptor of the database open until it is disposed: closing it would release SQLite's
 * POSIX locks.
 */
export class DatabaseGuard implements Disposable {
  readonly #disk: Disk;
  #database: DiskFile | undefined;
  #guard: DiskFile | undefined;
  #header: Header | undefined;
  /** Pages that are or were in the WAL, and whose checksums the guard has not recorded yet. */
  #unrecordedPages = new Set<number>();
  /** The header fields of a finished checkpoint that the guard has not recorded yet. */
  #unrecordedCheckpoint:
    | { readonly applied: number; readonly salt: string; readonly frames: number }
    | undefined;
  /** Set when WAL frames were lost, so that the replica starts a new incarnation, which resets it. */
  hasLost = false;
  /** The next group to check, or Infinity once all were checked. */
  #next = 0;
  #group = new Uint8Array(GROUP * PAGE_SIZE);

  constructor(disk: Disk) {
    this.#disk = disk;
  }

  /** The last operation that the database file contains without its WAL, if known. */
  get applied(): number | undefined {
    return this.#header?.applied;
  }

  /** Whether every page was checked since start. */
  get isChecked(): boolean {
    return this.#next === Infinity;
  }

  /**
   * Call once, before SQLite opens the database. Discards a stale WAL, and checks pages for up to
   * `millisecondsMax`. Returns the problems that it repaired, and throws EIO for damage beyond repair.
   */
  open(millisecondsMax: number): string[] {
    const problems: string[] = [];
    const pages = this.#pagesInFile();
    this.#header = this.#readHeader(problems);
    if (this.#header === undefined) {
      this.#checkExists(pages);
      // Power may fail before the guard is first written. Until then every page is in the WAL, except that an
      // empty database has its one page in the file.
      const inWal = this.#inWal();
      if (pages <= 1 || Array.from({ length: pages }, (_, i) => i + 1).every((page) => inWal.has(page))) {
        problems.length = 0;
      } else if (problems.length === 0) problems.push(`${GUARD} was missing, and was created`);
      this.rebuild();
      return problems;
    }
    this.#checkWal(problems);
    this.check(millisecondsMax, problems);
    return problems;
  }

  /**
   * Whether the database was closed cleanly, with an empty WAL and no damaged page, so that it can be opened
   * at once. False, without a check, for a database larger than `bytesMax`.
   */
  isCleanlyClosed(bytesMax: number): boolean {
    if (!this.#exists(DATABASE) || !this.#exists(GUARD)) return false;
    const problems: string[] = [];
    const header = this.#header = this.#readHeader(problems);
    const pages = this.#pagesInFile();
    if (header === undefined || problems.length > 0 || header.pages !== pages) return false;
    if (pages * PAGE_SIZE > bytesMax || !this.#isWalEmpty()) return false;
    for (let group = 0; group * GROUP < pages; group++) if (!this.#isIntact(group)) return false;
    return true;
  }

  /** Continues checking pages, and adds its repairs to `problems`. Throws EIO for damage beyond repair. */
  check(millisecondsMax: number, problems: string[]): void {
    const groups = Math.ceil((this.#header?.pages ?? 0) / GROUP);
    const end = performance.now() + millisecondsMax;
    let inWal: ReadonlySet<number> | undefined;
    const hopeless: number[] = [];
    for (; this.#next < groups; this.#next++) {
      if (performance.now() > end && hopeless.length === 0) return;
      if (this.#isIntact(this.#next)) continue;
      inWal ??= this.#inWal();
      hopeless.push(...this.#repair(this.#next, inWal, problems));
    }
    this.#next = Infinity;
    if (hopeless.length > 0) throw beyondRepair(hopeless);
  }

  /** Rebuilds the guard, trusting all pages as they are. */
  rebuild(): void {
    const pages = this.#pagesInFile();
    for (let group = 0; group * GROUP < pages; group++) this.#writeGroupRecord(group, pages);
    if (this.#header !== undefined) this.#writeHeader({ ...this.#header, pages });
    this.#next = Infinity;
  }

  restartCheck(): void {
    this.#next = 0;
  }

  /** Call before a checkpoint. Throws ENOSPC if there is no room for the checksums that it will need. */
  beforeCheckpoint(): void {
    this.recordCheckpoint();
    let highest = 0;
    for (const page of this.#inWal()) {
      this.#unrecordedPages.add(page);
      highest = Math.max(highest, page);
    }
    const end = this.#groupAt(Math.ceil(highest / GROUP));
    const size = this.#guardFile().size();
    // Write zeros: merely extending the file would allocate no blocks.
    if (size < end) this.#guardFile().pwrite(new Uint8Array(end - size), size);
  }

  /** Call after a complete checkpoint, which put every operation up to `applied` into the database file. */
  afterCheckpoint(applied: number): void {
    const { salt, found } = this.#wal(false);
    this.#unrecordedCheckpoint = { applied, salt, frames: found };
    this.recordCheckpoint();
  }

  /** Wraps `close`, in which SQLite checkpoints unless another connection has the database open. */
  aroundClose(close: () => void, applied: number): void {
    let isRoom = true;
    try {
      this.beforeCheckpoint();
    } catch {
      isRoom = false;
    }
    close();
    if (this.#unrecordedPages.size === 0 || this.#exists(DATABASE_LOG)) return;
    this.#unrecordedCheckpoint = { applied, salt: "", frames: 0 };
    try {
      if (isRoom) return this.recordCheckpoint();
    } catch {
      // Handled below, like a lack of room.
    }
    // On a full disk, let the next start rebuild the guard. It must not compare pages with stale checksums.
    this.#disk.remove(GUARD);
  }

  /**
   * Records the last checkpoint in the guard. Call before any write to the WAL, which may restart the WAL.
   */
  recordCheckpoint(): void {
    if (this.#unrecordedCheckpoint === undefined) return;
    const pages = this.#pagesInFile();
    const before = this.#header?.pages ?? 0;
    const groups = new Set<number>();
    for (const page of this.#unrecordedPages) groups.add(Math.floor((page - 1) / GROUP));
    // If the database changed size, the group at the smaller end has changed too.
    if (before !== pages) groups.add(Math.floor((Math.min(before, pages) - 1) / GROUP));
    for (const group of groups) {
      if (group >= 0 && group * GROUP < Math.max(pages, 1)) this.#writeGroupRecord(group, pages);
    }
    this.#guardFile().syncBlocking();
    this.#writeHeader({ pageSize: PAGE_SIZE, pages, ...this.#unrecordedCheckpoint });
    this.#unrecordedPages = new Set();
    this.#unrecordedCheckpoint = undefined;
  }

  /** Lists the current damage and repairs nothing. A node may be writing meanwhile. */
  *damage(): Generator<string> {
    if (!this.#exists(GUARD)) return yield `${GUARD} is missing: a node creates it when it opens the volume`;
    const problems: string[] = [];
    this.#header = this.#readHeader(problems);
    if (this.#header === undefined) return yield `The head of ${GUARD} is damaged`;
    if (this.#hasLostCommit()) {
      yield `${DATABASE_LOG} is damaged: the log of operations still has the changes that cannot be read from it`;
    }
    let suspects: number[] = [];
    for (let group = 0; group * GROUP < this.#header.pages; group++) {
      if (!this.#isIntact(group)) suspects.push(group);
    }
    // A node that is checkpointing updates the guard a moment later.
    for (let tries = 0; tries < TRIES_MAX && suspects.length > 0; tries++) {
      waitForWriter();
      this.#header = this.#readHeader([]) ?? this.#header;
      suspects = suspects.filter((group) => !this.#isIntact(group));
    }
    const inWal = this.#inWal();
    for (const group of suspects) yield* this.#damageIn(group, inWal);
  }

  [Symbol.dispose](): void {
    this.#database?.close();
    this.#guard?.close();
    this.#database = this.#guard = undefined;
  }

  /** A writer that overtakes the reading looks like damage, so only a finding that stays counts. */
  #hasLostCommit(): boolean {
    for (let tries = 0; this.#exists(DATABASE_LOG) && this.#wal(true).hidesCommit; tries++) {
      if (tries === TRIES_MAX) return true;
      waitForWriter();
    }
    return false;
  }

  /** Refuses to start an empty database beside existing packs. */
  #checkExists(pages: number): void {
    if (pages > 0 || !this.#disk.list(PACKS).length) return;
    throw new NineError(
      "EIO",
      `${DATABASE} is missing or empty, but packs/ has contents: restore ${DATABASE} from a backup`,
    );
  }

  /** Reports lost WAL frames. Discards the WAL if its good frames end before the last checkpoint. */
  #checkWal(problems: string[]): void {
    if (!this.#exists(DATABASE_LOG)) return;
    const { salt, frames, found, isDamaged } = this.#wal(true);
    const isOld = salt === this.#header!.salt && frames < this.#header!.frames;
    if (isDamaged || isOld) {
      this.hasLost = true;
      problems.push(
        `${DATABASE_LOG} was good up to frame ${frames} of ${found}: the rest was restored from the log of operations`,
      );
    }
    // Its pages are older than those in the database.
    if (isOld) this.#disk.remove(DATABASE_LOG);
  }

  /** Whether a group's pages, checksums and parity are all intact. */
  #isIntact(group: number): boolean {
    const { sums, parity } = this.#readGroupRecord(group);
    return sums !== undefined && parity !== undefined && crc32(this.#read(group)) === sums.whole;
  }

  /**
   * Repairs a damaged group, ignoring pages that are in the WAL. Returns the pages that it could not repair.
   */
  #repair(group: number, inWal: ReadonlySet<number>, problems: string[]): number[] {
    const pages = this.#read(group);
    const { sums, parity } = this.#readGroupRecord(group);
    const first = group * GROUP + 1;
    const wrong = wrongPages(pages, sums);
    const bad = wrong.filter((i) => !inWal.has(first + i)).map((i) => first + i);
    if (wrong.length === 0) {
      // A power loss during a checkpoint may have torn the group's record. The next checkpoint rewrites it.
      if (hasAny(inWal, first)) return [];
      // Assume a single fault: if the guard's record is damaged, trust the pages.
      this.#writeGroupRecord(group, this.#header!.pages);
      problems.push(`${GUARD} was damaged for pages ${first} to ${first + GROUP - 1}, and was rebuilt`);
      return [];
    }
    if (bad.length === 0) return [];
    const mended = wrong.length === 1 && parity !== undefined
      ? rebuildPage(pages, wrong[0], parity)
      : undefined;
    if (mended === undefined || crc32(mended) !== sums!.pages[wrong[0]]) return bad;
    const file = this.#databaseFile();
    file.pwrite(mended, (bad[0] - 1) * PAGE_SIZE);
    file.syncBlocking();
    problems.push(`Page ${bad[0]} of ${DATABASE} was damaged, and is repaired`);
    return [];
  }

  /** Describes the damage in a group, ignoring pages that are in the WAL. */
  *#damageIn(group: number, inWal: ReadonlySet<number>): Generator<string> {
    const first = group * GROUP + 1;
    const { sums, parity } = this.#readGroupRecord(group);
    const wrong = wrongPages(this.#read(group), sums).map((i) => first + i);
    const bad = wrong.filter((page) => !inWal.has(page));
    if (bad.length === 0 && hasAny(inWal, first)) return;
    for (const page of bad) yield `Page ${page} of ${DATABASE} does not match its checksum in ${GUARD}`;
    if (sums === undefined || parity === undefined) {
      yield `${GUARD} is damaged for pages ${first} to ${first + GROUP - 1}`;
    }
  }

  /** Writes the checksums and parity of a group, trusting its pages as they are. */
  #writeGroupRecord(group: number, pages: number): void {
    const bytes = this.#read(group, pages);
    const record = new Uint8Array(PARITY_AT + PAGE_SIZE);
    const view = new DataView(record.buffer);
    view.setUint32(4, crc32(bytes), true);
    for (let i = 0; i < GROUP; i++) {
      view.setUint32(8 + i * 4, crc32(bytes.subarray(i * PAGE_SIZE, (i + 1) * PAGE_SIZE)), true);
    }
    view.setUint32(0, crc32(record.subarray(4, SUMS_BYTES)), true);
    const parity = xorOf(bytes);
    record.set(parity, PARITY_AT);
    view.setUint32(SUMS_BYTES, crc32(parity), true);
    this.#guardFile().pwrite(record, this.#groupAt(group));
  }

  /** Reads a group's checksums and parity. Each is undefined if it is damaged. */
  #readGroupRecord(
    group: number,
  ): { readonly sums: Sums | undefined; readonly parity: Uint8Array | undefined } {
    const bytes = new Uint8Array(PARITY_AT + PAGE_SIZE);
    const view = new DataView(bytes.buffer);
    this.#guardFile().pread(bytes, this.#groupAt(group));
    const isSums = crc32(bytes.subarray(4, SUMS_BYTES)) === view.getUint32(0, true);
    const pages = Array.from({ length: GROUP }, (_, i) => view.getUint32(8 + i * 4, true));
    const parity = bytes.subarray(PARITY_AT);
    return {
      sums: isSums ? { whole: view.getUint32(4, true), pages } : undefined,
      parity: crc32(parity) === view.getUint32(SUMS_BYTES, true) ? parity : undefined,
    };
  }

  /** Reads a group's pages into a view that is valid until the next call. Missing pages read as zeros. */
  #read(group: number, pages = this.#header?.pages ?? 0): Uint8Array {
    const first = group * GROUP;
    const wanted = Math.max(0, Math.min(GROUP, pages - first)) * PAGE_SIZE;
    const got = this.#databaseFile().pread(this.#group.subarray(0, wanted), first * PAGE_SIZE);
    this.#group.fill(0, got);
    return this.#group;
  }

  #groupAt(group: number): number {
    return GROUPS_AT + group * (PARITY_AT + PAGE_SIZE);
  }

  #pagesInFile(): number {
    return Math.ceil(this.#databaseFile().size() / PAGE_SIZE);
  }

  #isWalEmpty(): boolean {
    if (!this.#exists(DATABASE_LOG)) return true;
    const file = this.#disk.open(DATABASE_LOG);
    try {
      return file.size() === 0;
    } finally {
      file.close();
    }
  }

  #wal(checks: boolean): ReturnType<typeof readWal> {
    const file = this.#disk.open(DATABASE_LOG, { create: true });
    try {
      return readWal(file, checks);
    } finally {
      file.close();
    }
  }

  /** The pages in the WAL, and those that its checkpoint will truncate away. */
  #inWal(): ReadonlySet<number> {
    if (!this.#exists(DATABASE_LOG)) return new Set();
    const { pages, size } = this.#wal(true);
    const inWal = new Set(pages);
    if (size > 0) { for (let page = size + 1; page <= (this.#header?.pages ?? 0); page++) inWal.add(page); }
    return inWal;
  }

  #exists(name: string): boolean {
    return this.#disk.list("").includes(name);
  }

  /** Undefined if the header is missing or damaged. */
  #readHeader(problems: string[]): Header | undefined {
    const bytes = new Uint8Array(GROUPS_AT);
    if (this.#guardFile().pread(bytes, 0) === 0) return undefined;
    for (const at of HEADER_AT) {
      const copy = bytes.subarray(at, at + HEADER_BYTES);
      const view = new DataView(bytes.buffer, at, HEADER_BYTES);
      if (crc32(copy.subarray(0, HEADER_BYTES - 4)) !== view.getUint32(HEADER_BYTES - 4, true)) continue;
      const magic = String.fromCharCode(...copy.subarray(0, MAGIC.length));
      const pageSize = view.getUint32(8, true);
      if (magic !== MAGIC || pageSize !== PAGE_SIZE) {
        throw new NineError(
          "EINVAL",
          `${GUARD} has the format ${magic} and pages of ${pageSize} bytes; this version supports ${MAGIC} and ` +
            `${PAGE_SIZE}: use the newer version`,
        );
      }
      return {
        pageSize,
        pages: view.getUint32(12, true),
        applied: view.getFloat64(16, true),
        salt: saltText(view.getUint32(24, true), view.getUint32(28, true)),
        frames: view.getUint32(32, true),
      };
    }
    problems.push(`The head of ${GUARD} was damaged, and the whole file was rebuilt`);
    return undefined;
  }

  #writeHeader(header: Header): void {
    const bytes = new Uint8Array(HEADER_BYTES);
    const view = new DataView(bytes.buffer);
    new TextEncoder().encodeInto(MAGIC, bytes);
    view.setUint32(8, header.pageSize, true);
    view.setUint32(12, header.pages, true);
    view.setFloat64(16, header.applied, true);
    const [one = 0, two = 0] = header.salt === "" ? [] : header.salt.split(".").map(Number);
    view.setUint32(24, one, true);
    view.setUint32(28, two, true);
    view.setUint32(32, header.frames, true);
    view.setUint32(HEADER_BYTES - 4, crc32(bytes.subarray(0, HEADER_BYTES - 4)), true);
    // The second copy becomes durable with the next sync, which precedes the next write of the first copy.
    this.#guardFile().pwrite(bytes, HEADER_AT[0]);
    this.#guardFile().syncBlocking();
    this.#guardFile().pwrite(bytes, HEADER_AT[1]);
    this.#header = header;
  }

  #databaseFile(): DiskFile {
    return this.#database ??= this.#disk.open(DATABASE, { create: true });
  }

  #guardFile(): DiskFile {
    return this.#guard ??= this.#disk.open(GUARD, { create: true });
  }
}

function beyondRepair(pages: readonly number[]): NineError {
  const some = pages.slice(0, 20).join(", ") + (pages.length > 20 ? ` and ${pages.length - 20} more` : "");
  return new NineError(
    "EIO",
    `${DATABASE} is damaged in pages ${some}, and ${GUARD} has too little to repair them: ` +
      `restore the volume from a backup (or, if another program wrote to the database, remove ${GUARD})`,
  );
}

/** The indexes, within a group, of the pages that do not match their checksums. Empty without checksums. */
function wrongPages(group: Uint8Array, sums: Sums | undefined): number[] {
  return sums?.pages.flatMap((sum, i) =>
    crc32(group.subarray(i * PAGE_SIZE, (i + 1) * PAGE_SIZE)) === sum ? [] : [i]
  ) ??
    [];
}

function saltText(one: number, two: number): string {
  return one === 0 && two === 0 ? "" : `${one}.${two}`;
}

function hasAny(pages: ReadonlySet<number>, first: number): boolean {
  for (let page = first; page < first + GROUP; page++) if (pages.has(page)) return true;
  return false;
}

function xorOf(group: Uint8Array): Uint8Array {
  const words = new Uint32Array(group.buffer, group.byteOffset, GROUP * PAGE_SIZE / 4);
  const parity = new Uint32Array(PAGE_SIZE / 4);
  for (let from = 0; from < words.length; from += parity.length) {
    for (let i = 0; i < parity.length; i++) parity[i] ^= words[from + i];
  }
  return new Uint8Array(parity.buffer);
}

/** Rebuilds a page from the parity and the other pages of its group. */
function rebuildPage(group: Uint8Array, page: number, parity: Uint8Array): Uint8Array {
  const others = group.slice();
  others.fill(0, page * PAGE_SIZE, (page + 1) * PAGE_SIZE);
  const found = xorOf(others);
  for (let i = 0; i < PAGE_SIZE; i++) found[i] ^= parity[i];
  return found;
}

function waitForWriter(): void {
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, TRY_MS);
}
