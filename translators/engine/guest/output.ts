import { joinPath } from "../../../os/mod.ts";
import { writeAllSync } from "../../../lib/io/write_all.ts";

/** How often a reader hears of more, ms. */
export const PROGRESS_MS = 10;
/** Size of the write buffer for a file. */
const GATHER_BYTES = 64 * 1024;

type Spool = Pick<Deno.FsFile, "writeSync" | "close">;

/** The files for long outputs. */
export interface Spools {
  /** Shorter writes are gathered up to this size. */
  readonly gatherBytes: number;
  open(path: string): Spool;
  remove(path: string): void;
}

const ON_DISK: Spools = {
  gatherBytes: GATHER_BYTES,
  open: openSpool,
  remove: (path) => Deno.removeSync(path),
};

/** Where a guest's output goes: into memory at first, and to the spool file once there is more. Lives in the Worker. */
export class Output {
  readonly #inlineMax: number;
  readonly #path: string;
  readonly #progress: (bytes: number) => void;
  readonly #spools: Spools;
  #kept = new Uint8Array(0);
  #used = 0;
  #file: Spool | undefined;
  #written = 0;
  #told = 0;
  #toldAt = 0;

  constructor(inlineMax: number, path: string, progress: (bytes: number) => void, spools = ON_DISK) {
    this.#spools = spools;
    this.#inlineMax = inlineMax;
    this.#path = path;
    this.#progress = progress;
  }

  get bytes(): number {
    return this.#written + this.#used;
  }

  write(bytes: Uint8Array): void {
    if (this.#file === undefined) {
      if (this.#used + bytes.length <= this.#inlineMax) return this.#keep(bytes, this.#inlineMax);
      return this.#spill(bytes);
    }
    const { gatherBytes } = this.#spools;
    if (this.#used + bytes.length <= gatherBytes) return this.#keep(bytes, gatherBytes);
    this.#flush();
    if (bytes.length < gatherBytes) return this.#keep(bytes, gatherBytes);
    writeAllSync(this.#file, bytes);
    this.#written += bytes.length;
    this.#tell();
  }

  /** Whether its readers know of all that they could read. */
  get isSettled(): boolean {
    return this.#file === undefined || this.#told === this.bytes;
  }

  /** For a guest that computes or waits for input, and may not write again soon. */
  settleIfDue(): void {
    if (!this.isSettled && performance.now() - this.#toldAt >= PROGRESS_MS) this.settle();
  }

  /** Flushes the output to its readers. */
  settle(): void {
    if (this.#file === undefined) return;
    if (this.#used > 0) this.#flush();
    this.#toldAt = -Infinity;
    this.#tell();
  }

  /** The run went well. Bytes are fresh memory, for the receiver to keep. */
  finish(): { bytes: Uint8Array<ArrayBuffer> } | { length: number } {
    if (this.#file === undefined) {
      const isWhole = this.#kept.length === this.#used;
      return { bytes: isWhole ? this.#kept : this.#kept.slice(0, this.#used) };
    }
    this.#flush();
    this.#file.close();
    this.#file = undefined;
    return { length: this.#written };
  }

  /** The run failed: nothing of it stays. */
  discard(): void {
    this.#kept = new Uint8Array(0);
    this.#used = 0;
    if (this.#file === undefined) return;
    this.#file.close();
    this.#file = undefined;
    this.#spools.remove(this.#path);
  }

  #keep(bytes: Uint8Array, max: number): void {
    const end = this.#used + bytes.length;
    if (end > this.#kept.length) {
      // Doubling, and never beyond what will be kept.
      const grown = new Uint8Array(Math.max(end, Math.min(max, Math.max(4096, this.#kept.length * 2))));
      grown.set(this.#kept.subarray(0, this.#used));
      this.#kept = grown;
    }
    this.#kept.set(bytes, this.#used);
    this.#used = end;
  }

  /** The first report has more than `inlineMax` bytes, so that a reader can begin with a whole chunk. */
  #spill(bytes: Uint8Array): void {
    this.#file = this.#spools.open(this.#path);
    for (const part of [this.#kept.subarray(0, this.#used), bytes]) writeAllSync(this.#file, part);
    this.#written = this.#used + bytes.length;
    this.#used = 0;
    this.#tell();
  }

  #flush(): void {
    writeAllSync(this.#file!, this.#kept.subarray(0, this.#used));
    this.#written += this.#used;
    this.#used = 0;
    this.#tell();
  }

  #tell(): void {
    const now = performance.now();
    if (this.#told > 0 && now - this.#toldAt < PROGRESS_MS) return;
    if (this.#written === this.#told) return;
    this.#told = this.#written;
    this.#toldAt = now;
    this.#progress(this.#written);
  }
}

/** A user may have deleted the folder, as it is only a cache. */
export function openSpool(path: string): Deno.FsFile {
  const options = { write: true, createNew: true, mode: 0o600 };
  try {
    return Deno.openSync(path, options);
  } catch (thrown) {
    if (!(thrown instanceof Deno.errors.NotFound)) throw thrown;
    Deno.mkdirSync(joinPath(path, ".."), { mode: 0o700 });
    return Deno.openSync(path, options);
  }
}

/** The last bytes of a stream, in a ring. */
export class Tail {
  readonly #max: number;
  /** Most runs write nothing there. */
  #bytes = new Uint8Array(0);
  #total = 0;

  constructor(bytesMax: number) {
    this.#max = bytesMax;
  }

  write(bytes: Uint8Array): void {
    if (this.#bytes.length === 0) this.#bytes = new Uint8Array(this.#max);
    const size = this.#max;
    const part = bytes.length > size ? bytes.subarray(bytes.length - size) : bytes;
    if (size > 0) {
      const at = (this.#total + bytes.length - part.length) % size;
      const first = Math.min(part.length, size - at);
      this.#bytes.set(part.subarray(0, first), at);
      this.#bytes.set(part.subarray(first), 0);
    }
    this.#total += bytes.length;
  }

  /** Adds a line of the host's, after ending any unfinished line of the guest's. */
  writeLine(line: string): void {
    const isInLine = this.#total > 0 && this.#bytes[(this.#total - 1) % this.#max] !== "\n".charCodeAt(0);
    this.write(new TextEncoder().encode(`${isInLine ? "\n" : ""}${line}\n`));
  }

  clear(): void {
    this.#total = 0;
  }

  take(): Uint8Array<ArrayBuffer> {
    const size = this.#max;
    if (this.#total <= size) return this.#bytes.slice(0, this.#total);
    const at = this.#total % size;
    const whole = new Uint8Array(size);
    whole.set(this.#bytes.subarray(at));
    whole.set(this.#bytes.subarray(0, at), size - at);
    return whole;
  }
}
