import { createHash } from "node:crypto";
import { closeSync, ftruncateSync, mkdirSync, openSync, readSync, unlinkSync, writeSync } from "node:fs";
import { join } from "node:path";
import { NineError } from "../../../9p/mod.ts";
import { type Input, piecesOf, type Readable } from "../inputs/input.ts";
import { versionOf } from "../key.ts";

/** The text of a view while it is edited. Its file has no name, so that a node that is killed leaves nothing behind. */
export class Draft implements Readable {
  size = 0;
  #fd: number | undefined;

  /** `grow` throws if there is no room for so many more bytes. */
  constructor(folder: string, readonly grow: (bytes: number) => void) {
    mkdirSync(folder, { recursive: true, mode: 0o700 });
    const path = join(folder, crypto.randomUUID());
    this.#fd = openSync(path, "wx+", 0o600);
    unlinkSync(path);
  }

  read(offset: number, into: Uint8Array): number {
    return readSync(this.#open(), into, 0, into.byteLength, offset);
  }

  write(offset: number, data: Uint8Array): void {
    if (offset + data.byteLength > this.size) this.grow(offset + data.byteLength - this.size);
    for (let done = 0; done < data.byteLength;) {
      done += writeSync(this.#open(), data, done, data.byteLength - done, offset + done);
      this.size = Math.max(this.size, offset + done);
    }
  }

  async append(text: Readable): Promise<void> {
    for await (const piece of piecesOf(text)) this.write(this.size, piece);
  }

  truncate(size: number): void {
    if (size > this.size) this.grow(size - this.size);
    ftruncateSync(this.#open(), size);
    this.size = size;
  }

  /** The text as it is now. A run that others have joined may outlast the next write, and then fails. */
  async input(path: string, isUnchanged: () => boolean): Promise<Input> {
    const sum = createHash("sha256");
    for await (const piece of piecesOf(this)) sum.update(piece);
    const hash = sum.digest("hex");
    return {
      path,
      hash,
      size: this.size,
      version: versionOf(hash),
      mtimeSec: 0,
      whole: () => undefined,
      read: (offset, into) => this.read(offset, into),
      verify() {
        if (!isUnchanged()) throw new NineError("ESTALE", `${path} was written while it was saved`);
      },
      close() {},
    };
  }

  close(): void {
    if (this.#fd !== undefined) closeSync(this.#fd);
    this.#fd = undefined;
  }

  #open(): number {
    if (this.#fd === undefined) throw new NineError("EBADF", "The view is closed");
    return this.#fd;
  }
}
