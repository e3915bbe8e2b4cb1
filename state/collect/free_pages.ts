import type { DatabaseSync } from "node:sqlite";
import type { DatabaseGuard } from "../guard/mod.ts";
import { run } from "../store/mod.ts";

/** How many free pages are kept for reuse. A page has 4 KiB. */
const FREE_PAGES_MAX = 1024;
/** How many are released at once. Moved pages go through the WAL, which has little room on a full disk. */
const VACUUM_PAGES = 16;

/** Returns the database's free pages to the file system, if garbage collection left many. */
export class FreePages {
  readonly #db: DatabaseSync;
  readonly #guard: DatabaseGuard;
  /** Set by a collection, until few free pages are left. */
  #isDue = false;

  constructor(db: DatabaseSync, guard: DatabaseGuard) {
    this.#db = db;
    this.#guard = guard;
  }

  collected(): void {
    this.#isDue = true;
  }

  /** Releases one batch of free pages. Returns whether it did. */
  release(): boolean {
    if (!this.#isDue) return false;
    const free = this.#pragma("freelist_count");
    if (free < FREE_PAGES_MAX || this.#pragma("auto_vacuum") === 0) return this.#isDue = false;
    this.#guard.recordCheckpoint();
    // The pragma returns a row for each page, and Deno's `exec` stops at the first.
    run(this.#db, `PRAGMA incremental_vacuum(${VACUUM_PAGES})`);
    return true;
  }

  #pragma(name: string): number {
    return Number(Object.values(this.#db.prepare(`PRAGMA ${name}`).get() ?? {})[0]);
  }
}
