import { closeSync, constants, fstatSync, openSync, readSync, realpathSync } from "node:fs";
import { join } from "node:path";
import { CHUNK_MAX, decodeDescriptor, type IdOf, isSameId } from "../chunks/mod.ts";
import { inoAt } from "../store/ino_at.ts";
import type { NodeRow } from "../store/mod.ts";
import { looksSynced, placesOf, type SyncedFolder } from "../volume/for_worker.ts";
import { ChunkLocator, type ChunkLocatorOptions, type FileRange, leavesOf } from "./chunk_locator.ts";
import type { FetchedChunks } from "./fetched_chunks.ts";

export interface FolderChunksOptions extends ChunkLocatorOptions {
  readonly fetched: FetchedChunks;
  readonly idOf: IdOf;
  folders(): readonly SyncedFolder[];
}

/** Reads absent chunks from the files of the volume's synced folders, and checks each by its id. */
export class FolderChunks implements Disposable {
  readonly #options: FolderChunksOptions;
  #locator: ChunkLocator | undefined;

  constructor(options: FolderChunksOptions) {
    this.#options = options;
  }

  /** An evicted chunk, for a peer or vault. It is not stored. */
  chunk(id: Uint8Array): Uint8Array | undefined {
    const { index, reader, folders } = this.#options;
    // The chunks that a whole replica lacks have not reached its folders either.
    if (folders().length === 0 || index.meta("contents") !== "on-demand" || !reader.isAbsent(id)) {
      return undefined;
    }
    return this.#withLocator((locator) => this.#firstOf(locator.ofChunk(id), id));
  }

  /** Stores the absent chunks of a range of a content. Returns whether the range is complete now. */
  fill(content: Uint8Array, start: number, end: number, withLists: boolean): boolean {
    const { reader, fetched } = this.#options;
    const descriptor = decodeDescriptor(content);
    this.#withLocator((locator) => {
      for (const { id, depth, offset, size } of leavesOf(reader, descriptor, start, end)) {
        if (depth > 0 || !reader.isAbsent(id)) continue;
        const ranges = locator.ofContent(descriptor.id!).map((file) => ({
          ino: file.ino,
          offset: file.offset + offset,
          size,
        }));
        const bytes = this.#firstOf(ranges, id);
        if (bytes === undefined) return;
        fetched.put(id, bytes, undefined);
      }
    });
    fetched.flush();
    return reader.lacking(descriptor, start, end, withLists).next().done === true;
  }

  /** Call when an absent list has arrived. */
  noteList(id: Uint8Array): void {
    if (this.#locator) this.#withLocator((locator) => locator.noteList(id));
  }

  [Symbol.dispose](): void {
    this.#locator?.[Symbol.dispose]();
    this.#locator = undefined;
  }

  #withLocator<T>(act: (locator: ChunkLocator) => T): T | undefined {
    const { index, folders } = this.#options;
    try {
      const tops = folders().flatMap(({ path }) => inoAt(index, path) ?? []);
      if (tops.join() !== this.#locator?.tops.join()) this[Symbol.dispose]();
      return act(this.#locator ??= new ChunkLocator(this.#options, tops));
    } catch {
      // A failure such as a full disk only means that peers and vaults are asked. The next search begins a new table.
      this[Symbol.dispose]();
      return undefined;
    }
  }

  #firstOf(ranges: Iterable<FileRange>, id: Uint8Array): Uint8Array | undefined {
    const { index, folders, idOf } = this.#options;
    for (const range of ranges) {
      const file = index.node(range.ino);
      if (file === undefined || range.size > CHUNK_MAX) continue;
      for (const { parent, name } of index.namesOf(range.ino)) {
        const directory = index.pathOf(parent);
        if (directory === undefined) continue;
        for (const { folder, rest } of placesOf(folders(), `${directory}/${name}`)) {
          const bytes = readRange(folder, rest, file, range);
          if (bytes && isSameId(idOf(bytes), id)) return bytes;
        }
      }
    }
  }
}

/** Follows no symlink below the folder, and does not wait for a FIFO. No file stays open, so the disk can be unmounted. */
function readRange(
  folder: string,
  rest: string,
  file: NodeRow,
  { offset, size }: FileRange,
): Uint8Array | undefined {
  try {
    const path = join(realpathSync(folder), rest);
    if (realpathSync(path) !== path) return undefined;
    using stack = new DisposableStack();
    const fd = stack.adopt(
      openSync(path, constants.O_RDONLY | constants.O_NOFOLLOW | constants.O_NONBLOCK),
      closeSync,
    );
    if (!looksSynced(fstatSync(fd), file)) return undefined;
    const bytes = new Uint8Array(size);
    return readSync(fd, bytes, 0, size, offset) === size ? bytes : undefined;
  } catch {
    // A file that cannot be read supplies nothing, whatever the reason. The folder's own status reports it.
    return undefined;
  }
}
