import type { DiskFile } from "../disk/mod.ts";

/**
 * SQLite's write-ahead log (https://www.sqlite.org/fileformat2.html#walformat):
 *
 *     magic[4] version[4] pageSize[4] sequence[4] salt[8] checksum[8]       once
 *     page[4] commit[4] salt[8] checksum[8] and the page                    for each frame
 *
 * Numbers are big-endian. Checksums are cumulative, so the first bad frame ends the WAL.
 */
const HEADER = 32;
const FRAME_HEADER = 24;
const MAGIC = 0x377f0682;
/** Pages of 512 bytes to 64 KiB. */
const PAGE_MIN = 512;
const PAGE_MAX = 65_536;

export interface DatabaseWal {
  /** Changes whenever the WAL restarts. Empty if SQLite would not accept the file. */
  readonly salt: string;
  /** The number of frames that SQLite would accept: up to the last commit before the first bad frame. */
  readonly frames: number;
  /** The number of consecutive frames with this salt, good or bad. */
  readonly found: number;
  /** Whether more frames follow a bad one. A killed process can only leave the last frame unfinished. */
  readonly isDamaged: boolean;
  /**
   * Whether the damage hides a commit. An open transaction has bad frames too, and so has one that was rolled back
   * and partly overwritten.
   */
  readonly hidesCommit: boolean;
  /** The database's size in pages after the accepted frames, or 0 if there are none. */
  readonly size: number;
  /** The pages in the accepted frames. */
  readonly pages: ReadonlySet<number>;
}

const NONE: DatabaseWal = {
  salt: "",
  frames: 0,
  found: 0,
  isDamaged: false,
  hidesCommit: false,
  size: 0,
  pages: new Set(),
};

/**
 * Reads the WAL as SQLite does on opening. Without `checks`, every frame with the current salt counts as
 * good.
 */
export function readWal(file: DiskFile, checks: boolean): DatabaseWal {
  const end = file.size();
  const header = new Uint8Array(HEADER);
  if (file.pread(header, 0) < HEADER) return { ...NONE, isDamaged: end > 0, hidesCommit: end > 0 };
  const view = new DataView(header.buffer);
  const magic = view.getUint32(0);
  const pageSize = view.getUint32(8);
  const isLog = (magic & ~1) === MAGIC && pageSize >= PAGE_MIN && pageSize <= PAGE_MAX;
  const sum = new WalSum((magic & 1) === 0);
  if (!isLog || !sum.add(header.subarray(0, 24)).is(view, 24)) {
    return { ...NONE, isDamaged: true, hidesCommit: true };
  }
  const salt = saltAt(view, 16);

  const bytes = FRAME_HEADER + pageSize;
  const frame = new Uint8Array(checks ? bytes : FRAME_HEADER);
  const frameView = new DataView(frame.buffer);
  const pages = new Set<number>();
  let open: number[] = [];
  let frames = 0;
  let found = 0;
  let bad = 0;
  let size = 0;
  let lastCommit = 0;
  for (let at = HEADER; at + bytes <= end; at += bytes) {
    file.pread(frame, at);
    // If the next frame has the right salt, this frame's salt is damaged and the WAL goes on.
    if (saltAt(frameView, 8) !== salt && !isOf(file, at + bytes, salt)) break;
    found++;
    if (frameView.getUint32(4) !== 0) lastCommit = found;
    if (bad > 0) continue;
    if (checks) {
      sum.add(frame.subarray(0, 8)).add(frame.subarray(FRAME_HEADER));
      if (saltAt(frameView, 8) !== salt || !sum.is(frameView, 16)) {
        bad = found;
        continue;
      }
    }
    open.push(frameView.getUint32(0));
    if (frameView.getUint32(4) === 0) continue;
    frames = found;
    size = frameView.getUint32(4);
    for (const page of open) pages.add(page);
    open = [];
  }
  const isDamaged = bad > 0 && bad < found;
  return { salt, frames, found, isDamaged, hidesCommit: isDamaged && lastCommit >= bad, size, pages };
}

function isOf(file: DiskFile, at: number, salt: string): boolean {
  const next = new Uint8Array(FRAME_HEADER);
  return file.pread(next, at) === FRAME_HEADER && saltAt(new DataView(next.buffer), 8) === salt;
}

function saltAt(view: DataView, at: number): string {
  return `${view.getUint32(at)}.${view.getUint32(at + 4)}`;
}

/** SQLite's WAL checksum: two running sums over 32-bit words, in the byte order that the header names. */
class WalSum {
  #first = 0;
  #second = 0;
  readonly #isLittle: boolean;

  constructor(isLittle: boolean) {
    this.#isLittle = isLittle;
  }

  add(bytes: Uint8Array): this {
    const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
    let first = this.#first;
    let second = this.#second;
    for (let at = 0; at < bytes.byteLength; at += 8) {
      first = first + view.getUint32(at, this.#isLittle) + second | 0;
      second = second + view.getUint32(at + 4, this.#isLittle) + first | 0;
    }
    this.#first = first;
    this.#second = second;
    return this;
  }

  /** Whether the sums equal those stored at `at`. */
  is(view: DataView, at: number): boolean {
    return view.getInt32(at) === this.#first && view.getInt32(at + 4) === this.#second;
  }
}
