import { appendFileSync, statSync, truncateSync } from "node:fs";
import { dirname } from "node:path";
import { Errno, errnoOf, NineError } from "../9p/mod.ts";
import type { Database } from "./database.ts";

/** Twice SQLite's log. */
const RESERVE_BYTES = 8 * 1024 * 1024;
/** The reserve is freed in steps, as another program may take at once all that SQLite does not. */
const STEP_BYTES = 256 * 1024;
/** A disk that has refused a change counts as full until it has this much room. */
const ROOM_BYTES = 2 * 1024 * 1024;

/** Disk space in the file `reserve` beside a database. SQLite needs room to delete rows, so a full disk could not be emptied. */
export class Reserve {
  readonly #db: Database;
  readonly #path: string;
  #bytes: number;
  #wasFull = false;

  constructor(db: Database) {
    this.#db = db;
    this.#path = `${dirname(db.path)}/reserve`;
    this.#bytes = statSync(this.#path, { throwIfNoEntry: false })?.size ?? 0;
  }

  /** A transaction that adds data. ENOSPC unless the whole reserve stays. */
  grow<T>(change: () => T): T {
    try {
      if (this.fill()) return this.#db.transaction(change);
      throw new NineError(
        "ENOSPC",
        "The disk is full, and nothing was stored: remove data, or free some space",
      );
    } catch (thrown) {
      this.#wasFull ||= errnoOf(thrown) === Errno.ENOSPC;
      throw thrown;
    }
  }

  /** A transaction that may use up the reserve. `change` may run several times. */
  shrink<T>(change: () => T, options?: { syncs?: boolean }): T {
    for (let round = 0;; round++) {
      try {
        return this.#db.transaction(change, options);
      } catch (thrown) {
        if (errnoOf(thrown) !== Errno.ENOSPC || round > 0 && this.#bytes === 0) throw thrown;
        this.#wasFull = true;
        if (round > 0) this.#resize(Math.max(0, this.#bytes - STEP_BYTES));
        // SQLite then writes its log from the start, in space that the log keeps.
        this.#checkpoint("RESTART");
      }
    }
  }

  /** Whether the reserve is whole afterwards. */
  fill(): boolean {
    return this.#bytes >= RESERVE_BYTES || this.reclaim();
  }

  /** The same, but it always gives the space of deleted rows and of the log back to the disk first. */
  reclaim(): boolean {
    this.#checkpoint("TRUNCATE");
    return this.#resize(RESERVE_BYTES);
  }

  /** Whether a change has found the disk full, and it still is. */
  isFull(): boolean {
    if (!this.#wasFull && this.#bytes >= RESERVE_BYTES) return false;
    this.#wasFull = !this.#resize(RESERVE_BYTES + ROOM_BYTES);
    this.#resize(Math.min(this.#bytes, RESERVE_BYTES));
    return this.#wasFull;
  }

  /** On a full disk it keeps the bytes that it got, and returns false. */
  #resize(bytes: number): boolean {
    try {
      if (bytes < this.#bytes) truncateSync(this.#path, bytes);
      else appendFileSync(this.#path, new Uint8Array(bytes - this.#bytes));
    } catch (thrown) {
      if ((thrown as { code?: string }).code !== "ENOSPC") throw thrown;
    }
    this.#bytes = statSync(this.#path, { throwIfNoEntry: false })?.size ?? 0;
    return this.#bytes === bytes;
  }

  /** Frees the space of deleted rows. */
  #checkpoint(mode: "RESTART" | "TRUNCATE"): void {
    try {
      this.#db.get(`PRAGMA wal_checkpoint(${mode})`);
    } catch (thrown) {
      if (errnoOf(thrown) !== Errno.ENOSPC) throw thrown;
    }
  }
}
