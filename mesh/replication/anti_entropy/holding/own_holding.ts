import { fetchesByItself, storesEverything } from "../../../../lib/contents/mod.ts";
import { S } from "../../../../9p/mod.ts";
import type { VolumeStore } from "../../../../state/volume/mod.ts";
import { Slice } from "../../../../lib/async/turns.ts";
import type { Amount, Holding } from "../wire/peer_frames.ts";

const FILES_AT_ONCE = 500;

const NOTHING: Amount = { files: 0, bytes: 0 };

/** Counts the current files whose contents this replica lacks, without blocking clients. */
export class OwnHolding {
  readonly #store: VolumeStore;
  #counting: Promise<void> | undefined;
  #counted: { readonly missing: Amount; readonly renewals: number } | undefined;
  #renewals = 0;
  #isClosed = false;

  constructor(store: VolumeStore) {
    this.#store = store;
  }

  /** The index was renewed, so the count is out of date. */
  renewed(): void {
    this.#renewals++;
  }

  get isClosed(): boolean {
    return this.#isClosed;
  }

  close(): void {
    this.#isClosed = true;
  }

  /** The holding by the last count. An outdated count never sets `hasAll`. */
  now(): Holding {
    const { index, hasAbsent, thin, mode } = this.#store;
    const missing = hasAbsent ? this.#counted?.missing : NOTHING;
    return {
      has: index.heads(),
      // A program can destroy the contents of a thin replica, so no cache of any release may evict to it.
      contents: storesEverything(mode) ? "whole" : "on-demand",
      ...mode.isThin && fetchesByItself(mode) && { isThin: true },
      unsent: this.#store.unrecorded?.() ?? NOTHING,
      ...missing !== undefined && { missing },
      ...this.#store.isReceiveOnly && { isReceiveOnly: true },
      ...mode.isBounded && { isBounded: true },
      hasAll: missing?.files === 0 && this.#isCounted && thin.away().length === 0,
    };
  }

  /** Brings `now` up to date. Concurrent callers share one walk through the tree. */
  async count(): Promise<void> {
    if (this.#isClosed || this.#isCounted) return;
    await (this.#counting ??= this.#walk().finally(() => this.#counting = undefined));
  }

  /** The changed files that another replica has not received; `keys` are its signing keys. */
  async unseenBy(keys: readonly Uint8Array[]): Promise<Amount | undefined> {
    if (this.#isClosed) return undefined;
    const { index } = this.#store;
    const slice = new Slice();
    const unseen = { files: 0, bytes: 0 };
    for (const page of index.unseenBy(keys)) {
      for (const { mode, nlink, size } of page) {
        if (nlink === 0 || (mode & S.IFMT) === S.IFDIR) continue;
        unseen.files++;
        unseen.bytes += size;
      }
      await slice.yieldIfDue();
      // The store closes its view of the index when its Worker exits.
      if (this.#isClosed || this.#store.index !== index) break;
    }
    return unseen;
  }

  get #isCounted(): boolean {
    return !this.#store.hasAbsent || this.#counted?.renewals === this.#renewals;
  }

  async #walk(): Promise<void> {
    const renewals = this.#renewals;
    const slice = new Slice();
    const missing = { files: 0, bytes: 0 };
    for (let after = 0;;) {
      const rows = this.#store.index.nodesAfter(after, FILES_AT_ONCE);
      for (const { nlink, content, size } of rows) {
        if (nlink > 0 && content !== null && this.#store.lacks(content, 0, size)) {
          missing.files++;
          missing.bytes += size;
        }
        await slice.yieldIfDue();
        if (this.#isClosed) return;
      }
      if (rows.length < FILES_AT_ONCE) break;
      after = rows[rows.length - 1].ino;
    }
    this.#counted = { missing, renewals };
  }
}
