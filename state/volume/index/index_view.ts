import { diskFull } from "../../disk/mod.ts";
import { DATABASE } from "../../guard/mod.ts";
import { IndexReader } from "../../store/mod.ts";
import { frozenIndex, lacksRoomToRead } from "./frozen_index.ts";

/** The main isolate's connection to the database. It opens at first use, as immutable if the disk is full. */
export class IndexView {
  #index: IndexReader | undefined;
  /** Whether the index is open as immutable, which allows no writer. */
  #isFrozen = false;
  /** These are cached until the next renewal. */
  #hasAbsent: boolean | undefined;
  #isThin: boolean | undefined;

  constructor(readonly folder: string, readonly hasWorker: () => boolean) {}

  /** The index as of its last renewal. */
  get index(): IndexReader {
    if (this.#index !== undefined) return this.#index;
    const frozen = this.hasWorker() ? undefined : frozenIndex(this.folder);
    this.#isFrozen = frozen !== undefined;
    return this.#index = new IndexReader(frozen ?? `${this.folder}/${DATABASE}`);
  }

  /** The last applied operation, or 0 while the index is closed. */
  get appliedIfOpen(): number {
    return this.#index?.applied ?? 0;
  }

  get hasAbsent(): boolean {
    return this.#hasAbsent ??= this.index.chunks.hasAbsent;
  }

  get isThin(): boolean {
    return this.#isThin ??= this.index.isThin;
  }

  renew(): void {
    this.index.renew();
    this.#hasAbsent = undefined;
    this.#isThin = undefined;
  }

  /** Closes an immutable index if the disk has room again. */
  thaw(): void {
    if (this.#isFrozen && !lacksRoomToRead(this.folder)) this.reopen();
  }

  /** Throws ENOSPC while the index allows no writer. */
  checkThawed(): void {
    if (this.#isFrozen) throw diskFull(this.folder);
  }

  /**
   * Closes the index, so that its next use reopens it. When the Worker closes its descriptor of the database,
   * this process loses all of SQLite's POSIX locks, and must take them again. This also frees the index's
   * cache.
   */
  reopen(): void {
    this.#index?.[Symbol.dispose]();
    this.#index = undefined;
    this.#isFrozen = false;
  }
}
