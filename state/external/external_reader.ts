import type { DatabaseSync } from "node:sqlite";
import { openSqlite } from "../../lib/sqlite.ts";
import { ignoreErrnoSync, NineError } from "../../os/mod.ts";
import { chunkIds, type ChunkLocation, type IdOf, isExternal } from "../chunks/mod.ts";
import { DATABASE } from "../guard/mod.ts";
import { ChunkRows, metaOf } from "../store/mod.ts";
import { isKept, type ThinFile, ThinRows } from "../store/thin_rows.ts";
import { MismatchNotes } from "./mismatch_notes.ts";
import { SourceFile } from "./source_file.ts";

/** Reads external chunks. It waits for the folder's disk, so the main isolate must not use it. */
export class ExternalReader {
  readonly rows: ThinRows;
  readonly #idOf: IdOf;

  /** `volume` is the volume's directory, and `key` its key. */
  constructor(db: DatabaseSync, readonly volume: string, key: Uint8Array) {
    this.rows = new ThinRows(db);
    this.#idOf = chunkIds(key);
  }

  /** Fills `into` from any file that still has the chunk, or throws EIO. */
  read(id: Uint8Array, { pack, offset }: ChunkLocation, into: Uint8Array): void {
    if (this.readFrom(-pack, id, offset, into)) return;
    if (this.rows.spares(id).some((spare) => this.readFrom(spare.file, id, spare.offset, into))) return;
    throw new NineError(
      "EIO",
      `${JSON.stringify(this.rows.file(-pack)?.path ?? "")} in the thin folder has changed or cannot be read`,
    );
  }

  /** Like `SourceFile.read`, for the file with this number. */
  readFrom(number: number, id: Uint8Array, offset: number, into: Uint8Array): boolean {
    const row = this.rows.file(number);
    using file = row && this.open(row);
    return file?.read(id, offset, into) ?? false;
  }

  /** With `content`, the folder is told if the file lacks a chunk of that version. */
  open(file: Pick<ThinFile, "root" | "path"> & { readonly content?: Uint8Array }): SourceFile | undefined {
    const { root, path, content } = file;
    return SourceFile.open(this.pathOf(file), this.#idOf, (ctime) => {
      if (content === undefined || isKept(file)) return;
      new MismatchNotes(this.volume, root).add({ path, content: content.toBase64(), ctime });
    });
  }

  /** The absolute path on the machine. */
  pathOf({ root, path }: Pick<ThinFile, "root" | "path">): string {
    return `${this.rows.roots().find(({ number }) => number === root)?.folder ?? this.volume}/${path}`;
  }
}

/**
 * Reads the external chunks of an open volume by their ids, for a transfer that lasts long. It holds no snapshot, and so follows
 * files that are renamed.
 */
export class ExternalReaderOfVolume implements Disposable {
  readonly #db: DatabaseSync;
  readonly #chunks: ChunkRows;
  readonly #reader: ExternalReader;

  constructor(volume: string) {
    const db = this.#db = openSqlite(`${volume}/${DATABASE}`, { readOnly: true });
    using undone = new DisposableStack();
    undone.defer(() => db.close());
    db.exec("PRAGMA busy_timeout = 10000");
    this.#chunks = new ChunkRows(db);
    this.#reader = new ExternalReader(db, volume, metaOf(db, "key") as Uint8Array);
    undone.move();
  }

  /** Fills `into`, and returns whether the chunk is external and was found intact. */
  read(id: Uint8Array, into: Uint8Array): boolean {
    const place = this.#chunks.find(id);
    if (place === undefined || !isExternal(place)) return false;
    return ignoreErrnoSync(["EIO"], () => (this.#reader.read(id, place, into), true)) ?? false;
  }

  [Symbol.dispose](): void {
    this.#db.close();
  }
}
