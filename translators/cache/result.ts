import { closeSync, fstatSync, openSync, readSync, type Stats, statSync } from "node:fs";
import { Slice } from "../../lib/async/turns.ts";
import { Subscribers } from "../../os/mod.ts";
import { NineError } from "../../os/mod.ts";
import type { About } from "./trailer.ts";

const PIECE_BYTES = 1024 * 1024;

/** The immutable output of a successful run. */
export class Result {
  /** Held in memory where it is small. */
  bytes: Uint8Array | undefined;
  /** Disk space that its file takes outside the cache. */
  besideBytes = 0;
  /** Its last reader has closed the file. */
  readonly closed = new Subscribers();
  #fd = -1;
  #readers = 0;
  readonly #stamp: string | undefined;

  constructor(
    readonly key: string,
    readonly about: About,
    readonly path: string,
    bytes?: Uint8Array,
  ) {
    this.bytes = bytes;
    this.#stamp = bytes ? undefined : stampOf(statSync(path, { throwIfNoEntry: false }));
  }

  get size(): number {
    return this.about.size;
  }

  /** Its file takes room on the disk until it is closed, also if it is removed. */
  get isOpen(): boolean {
    return this.#fd >= 0;
  }

  /** Whether another program has written to its file. The result is held. */
  get isDamaged(): boolean {
    return this.isOpen && stampOf(fstatSync(this.#fd)) !== this.#stamp;
  }

  /** Keeps the bytes readable until `release`, even if the result is evicted. EIO if the file is gone. */
  hold(): void {
    if (this.bytes === undefined && !this.isOpen) {
      try {
        this.#fd = openSync(this.path, "r");
      } catch {
        throw new NineError("EIO", `The cached result ${this.path} was deleted: read the file again`);
      }
    }
    this.#readers++;
  }

  release(): void {
    if (--this.#readers > 0 || !this.isOpen) return;
    closeSync(this.#fd);
    this.#fd = -1;
    this.besideBytes = 0;
    this.closed.emit();
  }

  /** All its bytes, read in pieces. The result is held. */
  async whole(): Promise<Uint8Array> {
    if (this.bytes) return this.bytes;
    const bytes = new Uint8Array(this.size);
    const slice = new Slice();
    for (let at = 0; at < this.size; await slice.yieldIfDue()) {
      const count = this.read(at, bytes.subarray(at, at + PIECE_BYTES));
      if (count === 0) throw new NineError("EIO", `The cached result ${this.path} was truncated`);
      at += count;
    }
    return bytes;
  }

  /** Fills `into` from `offset` on, and returns how many bytes there were. The result is held. */
  read(offset: number, into: Uint8Array): number {
    const count = Math.min(into.byteLength, this.size - offset);
    if (count <= 0) return 0;
    if (this.bytes) {
      into.set(this.bytes.subarray(offset, offset + count));
      return count;
    }
    return readSync(this.#fd, into, 0, count, offset);
  }
}

/** Without the change time, which the eviction of an open result alters. */
function stampOf(stats: Stats | undefined): string | undefined {
  return stats && `${stats.ino} ${stats.size} ${stats.mtimeMs}`;
}
