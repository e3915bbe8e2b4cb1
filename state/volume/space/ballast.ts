import type { Disk, Room } from "../../disk/mod.ts";
import { BALLAST } from "../../guard/mod.ts";

/** The ballast is as large as the reserve, within these bounds. */
const BYTES_MIN = 1024 * 1024;
const BYTES_MAX = 4 * 1024 * 1024;
/** It is released in this many portions, since a program that fills the disk may take each of them. */
const PORTIONS = 8;
/** How many portions each purpose leaves: applying removals must not take the room for freeing their space. */
const PORTIONS_LEFT = { applying: 4, removing: 3, freeing: 0 } as const;
/** The log gets its portion block by block, or the index would take the rest of it, and removing would end early. */
const BLOCK_BYTES = 4096;

/** Opening a volume counts as freeing, which cannot begin without it. */
export type Purpose = keyof typeof PORTIONS_LEFT;

/**
 * A file that only holds allocated blocks. Other programs ignore the reserve, but opening a volume,
 * removing a file and freeing space all need to write a little. On a disk without a free block, they get
 * their room from here.
 */
export class Ballast {
  readonly #disk: Disk;
  readonly #bytes: number;
  #held = 0;

  constructor(disk: Disk, { reserve }: Room) {
    this.#disk = disk;
    this.#bytes = Math.min(Math.max(reserve, BYTES_MIN), BYTES_MAX);
    if (disk.list("").includes(BALLAST)) this.#held = disk.stat?.(BALLAST).allocated ?? 0;
  }

  /** Grows to its full size, if the disk has that much to spare. */
  fill({ free }: Room): void {
    if (this.#held < this.#bytes && free > 2 * this.#bytes) this.#hold(Math.ceil(this.#bytes));
  }

  /** Gives a portion back if the disk has less than a portion left. */
  makeRoom({ available }: Room, purpose: Purpose): void {
    if (available < this.#bytes / PORTIONS) this.release(purpose);
  }

  /** Gives some room back. False if none is left for that purpose. */
  release(purpose: Purpose): boolean {
    const portion = this.#bytes / PORTIONS;
    const step = purpose === "removing" ? BLOCK_BYTES : portion;
    if (this.#held - PORTIONS_LEFT[purpose] * portion < step / 2) return false;
    this.#hold(Math.max(0, Math.floor(this.#held - step)));
    return true;
  }

  #hold(bytes: number): void {
    const before = this.#held;
    this.#held = 0;
    try {
      const file = this.#disk.open(BALLAST, { create: true });
      try {
        if (bytes < before) {
          // Frees only the end. If all blocks were free for a moment, another writer could take them.
          file.truncate(before);
          file.truncate(bytes);
        } else {
          file.truncate(0);
          if (!file.allocate?.(bytes)) return;
        }
        this.#held = bytes;
      } finally {
        file.close();
      }
    } catch {
      // A volume works without it, as long as the disk has a free block.
    }
  }
}
