import { attempt, type Disk } from "../disk/disk.ts";
import { collectReads, endReadWatches, READ_WATCHES_MAX, watchForRead } from "../disk/read_watches.ts";
import type { Base, BaseIndex } from "./base_index.ts";

/** Knows which of the versions that have replaced files of a folder were read there by a program. */
export class ArrivalReads {
  /** The ids of the files that were read, until their bases have that. */
  readonly #read = new Set<string>();

  /** Call before an incoming version gets its name. */
  watch(disk: Disk, path: string): void {
    // A file that cannot be watched counts as unread.
    using file = attempt(() => disk.open(path));
    if (file?.entry.kind === "file") watchForRead(file.fd, file.entry.id, this.#read);
  }

  /** After a start or a mount: watches the latest incoming versions that are still unread and unchanged. */
  async resume(disk: Disk, index: BaseIndex, yieldIfDue: () => Promise<void> | undefined): Promise<void> {
    for (const path of index.unreadArrivals(READ_WATCHES_MAX).reverse()) {
      const found = attempt(() => disk.find(path));
      const { size, folder } = index.get(path)!;
      if (found?.kind === "file" && found.size === size && found.mtime === folder.mtime) {
        this.watch(disk, path);
      }
      await yieldIfDue();
    }
  }

  has(base: Base): boolean {
    collectReads();
    return base.isRead === true || this.#read.has(base.folder.id);
  }

  /** Commits the reads so far. Call it between passes, since a pass writes back the bases that it has loaded. */
  store(index: BaseIndex): void {
    collectReads();
    // Other changes must not be committed before both sides are durable.
    if (this.#read.size === 0 || index.hasChanges) return;
    for (const id of this.#read) index.noteRead(id);
    this.#read.clear();
    index.commit();
  }

  async close(index: BaseIndex | undefined): Promise<void> {
    try {
      if (index) this.store(index);
    } catch {
      // As on a full disk. The versions then count as unread.
    }
    await endReadWatches(this.#read);
  }
}
