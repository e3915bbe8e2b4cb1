import type { Inode } from "../inodes.ts";
import { LAG_SEC } from "./recent_opens.ts";

const BYTES_MAX = 64 * 1024;

/**
 * The bytes that one handle has written to the small file that it created. stdio reads a block back at each seek, so an
 * assembler would ask three times for each write. Any other change of the file ends it, and so does the time of `LAG_SEC`.
 */
export class NewContents {
  #bytes: Uint8Array | undefined = new Uint8Array();
  #writes: number;
  readonly #untilMs: number;

  constructor(readonly inode: Pick<Inode, "writes">, readonly now: () => number = () => performance.now()) {
    this.#untilMs = now() + LAG_SEC * 1000;
    this.#writes = inode.writes;
  }

  /** Undefined where the server has to be asked. */
  get bytes(): Uint8Array | undefined {
    return this.#writes === this.inode.writes && this.now() < this.#untilMs ? this.#bytes : undefined;
  }

  /** The server has taken a write, whose start and end both count in `inode.writes`. */
  wrote(offset: number, data: Uint8Array): void {
    this.#writes += 2;
    const before = this.bytes;
    const end = offset + data.length;
    this.#bytes = before && end <= BYTES_MAX ? new Uint8Array(Math.max(before.length, end)) : undefined;
    this.#bytes?.set(before!);
    this.#bytes?.set(data, offset);
  }
}
