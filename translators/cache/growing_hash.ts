import { createHash, type Hash } from "node:crypto";
import { closeSync, openSync, readSync } from "node:fs";
import { Slice } from "../../lib/async/turns.ts";
import { NineError } from "../../os/mod.ts";

/** Read and hashed at once. */
const PIECE_BYTES = 256 * 1024;

/** Hashes a file while it is written, so that the hash is there when the run ends. Others have their turns between the pieces. */
export class GrowingHash implements Disposable {
  #file: { readonly fd: number; readonly digest: Hash; readonly piece: Uint8Array } | undefined;
  #hashed = 0;
  #size = 0;
  #hashing: Promise<void> = Promise.resolve();

  constructor(readonly path: string) {}

  /** The file has so many bytes now. */
  grow(size: number): void {
    this.#size = size;
    // A failed run's file is gone. For any other run, `finish` meets the same error again.
    this.#hashing = this.#hashing.then(() => this.#catchUp()).catch(() => {});
  }

  /** The SHA-256 of the first `size` bytes, hex. */
  async finish(size: number): Promise<string> {
    await this.#hashing;
    this.#size = size;
    await this.#catchUp();
    return (this.#file?.digest ?? createHash("sha256")).digest("hex");
  }

  [Symbol.dispose](): void {
    this.#size = 0;
    if (this.#file) closeSync(this.#file.fd);
  }

  async #catchUp(): Promise<void> {
    const slice = new Slice();
    while (this.#hashed < this.#size) {
      const { fd, digest, piece } = this.#file ??= {
        fd: openSync(this.path, "r"),
        digest: createHash("sha256"),
        piece: new Uint8Array(PIECE_BYTES),
      };
      const count = readSync(fd, piece, 0, Math.min(PIECE_BYTES, this.#size - this.#hashed), this.#hashed);
      if (count === 0) {
        throw new NineError("EIO", `${this.path} has ${this.#hashed} bytes instead of ${this.#size}`);
      }
      digest.update(piece.subarray(0, count));
      this.#hashed += count;
      const turn = slice.yieldIfDue();
      if (turn) await turn;
    }
  }
}
