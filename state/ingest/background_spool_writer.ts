import { writeAll } from "../../lib/io/write_all.ts";
import { errnoOf, NineError, reasonOf } from "../../os/mod.ts";
import type { DiskFile } from "../disk/mod.ts";
import { SpoolWriter } from "./spool_writer.ts";

/**
 * Fills a spool with one large file. Another thread writes the chunks of each block while the next block is cut and
 * hashed. Call `startWriting` after each block, and `finish` before `take`.
 */
export class BackgroundSpoolWriter extends SpoolWriter {
  readonly #path: string;
  /** A handle of Deno's own. Unlike a plain descriptor, it stays valid for a running write if this Worker is terminated. */
  #handle: Deno.FsFile | undefined;
  #gathered = new Uint8Array();
  #gatheredBytes = 0;
  #beingWritten = new Uint8Array();
  #writing: Promise<void> = Promise.resolve();

  /** `path` is the whole path of `file`. */
  constructor(spool: number, file: DiskFile, path: string) {
    super(spool, file);
    this.#path = path;
  }

  /** Waits for the previous write, and begins the next. Throws if any earlier write has failed. */
  async startWriting(): Promise<void> {
    await this.#writing;
    const full = this.#gathered;
    this.#gathered = this.#beingWritten;
    this.#beingWritten = full;
    this.#writing = this.#append(full.subarray(0, this.#gatheredBytes), this.bytes);
    this.#gatheredBytes = 0;
    // The next wait for it throws the error.
    this.#writing.catch(() => {});
  }

  /** Resolves when all chunks are in the file. */
  async finish(): Promise<void> {
    await this.startWriting();
    await this.#writing;
  }

  /** Closes the file once no write is running. It may be called twice. */
  async close(): Promise<void> {
    // `finish` reports the error to a caller that still wants the spool.
    await this.#writing.catch(() => {});
    this.#handle?.close();
    this.#handle = undefined;
    this[Symbol.dispose]();
  }

  protected override write(bytes: Uint8Array): void {
    const end = this.#gatheredBytes + bytes.length;
    if (end > this.#gathered.length) this.#gathered = new Uint8Array(this.#gathered.buffer.transfer(2 * end));
    this.#gathered.set(bytes, this.#gatheredBytes);
    this.#gatheredBytes = end;
  }

  async #append(bytes: Uint8Array, end: number): Promise<void> {
    try {
      this.#handle ??= Deno.openSync(this.#path, { write: true });
      await writeAll(this.#handle, bytes);
    } catch (thrown) {
      throw new NineError(
        errnoOf(thrown),
        `Write ${bytes.length} bytes to ${this.#path}: ${reasonOf(thrown)}`,
      );
    }
    this.wroteUpTo(end);
  }
}
