/** Notices that a file changes while it is copied, so that no copy mixes two versions. */
import { ignoreErrno, NineError } from "../../../os/mod.ts";
import type { Source } from "../writing.ts";
import { FIRST_BYTES } from "./overwrite.ts";
import type { CopyLocation } from "./same.ts";
import type { CopyAttr } from "./side.ts";
import { isSmall } from "./small_files.ts";

interface Checking {
  /** Whether a symlink at the path was followed. */
  readonly follows: boolean | undefined;
  /**
   * Lets a changed file pass if it still begins with all that was read, as a log does. That takes a hash and a second read, so
   * only a repeated attempt asks for it.
   */
  readonly mayGrow: boolean;
  readonly signal: AbortSignal | undefined;
}

/** A file's contents, which end with EIO if the file no longer has the attributes `attr` by then. */
export class CheckedSource implements Source {
  hasChanged = false;
  #count = 0;
  #reads = 0;
  #isEnded = false;
  #hash: import("node:crypto").Hash | undefined;
  /** The start of the file. It is read first, so that a short file is checked before its target is emptied. */
  #ahead: Uint8Array | undefined;

  constructor(
    readonly source: Source,
    readonly place: CopyLocation,
    readonly attr: CopyAttr,
    readonly checking: Checking,
  ) {}

  async read(into: Uint8Array): Promise<number | null> {
    this.#ahead ??= await this.#readAhead();
    if (this.#ahead.byteLength === 0) return await this.#next(into);
    const part = this.#ahead.subarray(0, into.byteLength);
    into.set(part);
    this.#ahead = this.#ahead.subarray(part.byteLength);
    return part.byteLength;
  }

  async #readAhead(): Promise<Uint8Array> {
    if (this.checking.mayGrow) this.#hash = await newHash();
    if (this.attr.size > FIRST_BYTES) return new Uint8Array();
    const start = new Uint8Array(2 * this.attr.size + 1024);
    while (!this.#isEnded && this.#count < start.byteLength) await this.#next(start.subarray(this.#count));
    return start.subarray(0, this.#count);
  }

  async #next(into: Uint8Array): Promise<number | null> {
    if (this.#isEnded) return null;
    const count = await this.source.read(into);
    if (count !== null) {
      this.#count += count;
      this.#reads++;
      this.#hash?.update(into.subarray(0, count));
      return count;
    }
    this.#isEnded = true;
    this.hasChanged = !await this.#isOneVersion();
    if (!this.hasChanged) return null;
    throw new NineError("EIO", "It keeps changing while it is read. Copy it when its program has finished");
  }

  async #isOneVersion(): Promise<boolean> {
    const { id, size, mtime, version } = this.attr;
    // One short read is not worth another round trip.
    if (isSmall(this.attr) && this.#reads === 1 && this.#count === size) return true;
    const { side, path } = this.place;
    const { follows, signal } = this.checking;
    const now = await ignoreErrno(["ENOTDIR", "ELOOP", "ESTALE"], side.stat(path, follows, signal));
    // A rename over the source leaves the open file as it was.
    if (!now || now.id !== id) return true;
    const hasItsTime = now.mtime.sec === mtime.sec && now.mtime.nsec === mtime.nsec;
    if (now.size === size && hasItsTime && now.version === version) return true;
    return this.#hash !== undefined && this.#count >= size &&
      this.#hash.digest("hex") === await this.#hashOfStart();
  }

  /** The hash of as many bytes as were read, as the file has them now. */
  async #hashOfStart(): Promise<string> {
    const { side, path } = this.place;
    await using again = await side.source(path, this.#count, this.checking.signal);
    const hash = await newHash();
    const buffer = new Uint8Array(Math.min(this.#count, FIRST_BYTES));
    for (let left = this.#count; left > 0;) {
      const count = await again.read(buffer.subarray(0, left));
      if (count === null) break;
      hash.update(buffer.subarray(0, count));
      left -= count;
    }
    return hash.digest("hex");
  }
}

/** Few copies need the module, and short commands must start fast. */
async function newHash(): Promise<import("node:crypto").Hash> {
  return (await import("node:crypto")).createHash("sha256");
}
