/** The tables of a volume with thin folders. docs/design/thin-folders.md explains them. */
import type { DatabaseSync, StatementSync } from "node:sqlite";
import { run } from "./queries.ts";
import { FORMAT, formatOf, THIN_FORMAT } from "./schema.ts";
import { statementsOf } from "./statements.ts";

export { THIN_FORMAT };

/** Files up to this size are stored in the volume, even if they are in a thin folder. */
export const STORED_BYTES_MAX = 1 << 20;
/** In a thin folder, this directory holds old versions that do not fit beside the volume. Such a name is never synced. */
export const KEPT_DIRECTORY = ".lux9-00000000";
/** The number that stands for the volume's own directory, which holds old versions that are on the same file system. */
export const OWN_ROOT = 0;
/** A key of `meta`: the size limit of history, unless the user sets one. */
export const THIN_HISTORY_BYTES = "thinHistoryBytes";
/** A key of `meta`: the size of the young last copies, if they kept history above that limit at the last garbage collection. */
export const THIN_SPARED_BYTES = "thinSparedBytes";

/** A thin folder. */
export interface ThinRoot {
  readonly number: number;
  /** Its absolute path on the machine. */
  readonly folder: string;
  /** Its directory in the volume. */
  readonly ino: number;
}

/** One version of a file in a thin folder. */
export interface ThinFile {
  readonly number: number;
  readonly root: number;
  /** Relative to the root. */
  readonly path: string;
  /** The file's size and modification time while it has this version. */
  readonly stamp: string;
  /** The descriptor of the version. */
  readonly content: Uint8Array;
  /** The file is recorded as a source of all chunks up to this offset. */
  readonly covered: number;
}

const CREATE = [
  "CREATE TABLE thin_root(number INTEGER PRIMARY KEY, folder TEXT NOT NULL UNIQUE, ino INTEGER NOT NULL)",
  `CREATE TABLE thin_file(
    number INTEGER PRIMARY KEY, root INTEGER NOT NULL, path TEXT NOT NULL, stamp TEXT NOT NULL, content BLOB NOT NULL,
    covered INTEGER NOT NULL
  )`,
  "CREATE INDEX thin_file_by_path ON thin_file(root, path)",
  "CREATE INDEX thin_file_by_content ON thin_file(content)",
  // The files that have a chunk, besides the place in the chunk's own row.
  "CREATE TABLE thin_spare(id BLOB, file INTEGER, offset INTEGER NOT NULL, PRIMARY KEY (id, file)) WITHOUT ROWID",
  "CREATE INDEX thin_spare_by_file ON thin_spare(file)",
  // Whichever code gives a chunk a new place, the file that had it is remembered.
  `CREATE TRIGGER thin_replaced BEFORE INSERT ON chunk BEGIN
    REPLACE INTO thin_spare SELECT id, -pack, offset FROM chunk WHERE id = new.id AND pack < 0 AND pack <> new.pack;
  END`,
  // The chunks that must stay in packs, by the first bytes of their ids.
  "CREATE TABLE thin_pin(prefix INTEGER PRIMARY KEY)",
  "CREATE INDEX thin_node_by_record ON node(since)",
  // Large contents that are still absent are fetched by the folder from now on.
  "UPDATE absent SET later = 1 WHERE later = 0",
];

const DROP = [
  "DROP TRIGGER thin_replaced",
  "DROP INDEX thin_node_by_record",
  ...["root", "file", "spare", "pin"].map((name) => `DROP TABLE thin_${name}`),
  "DELETE FROM meta WHERE key GLOB 'thin[A-Z]*'",
];

export function isThin(db: DatabaseSync): boolean {
  return formatOf(db) === THIN_FORMAT;
}

/** Gives a volume the thin format, or the ordinary one again, in the open transaction. */
export function setThin(db: DatabaseSync, becomesThin: boolean): void {
  for (const sql of becomesThin ? CREATE : DROP) run(db, sql);
  run(db, `PRAGMA user_version = ${becomesThin ? THIN_FORMAT : FORMAT}`);
}

/** Whether the file is an old version that Lux9 has set aside, and not one of the user's. */
export function isKept({ path }: Pick<ThinFile, "path">): boolean {
  return path.startsWith(`${KEPT_DIRECTORY}/`);
}

/** git replaces its large files whenever it repacks, and a repository is useless if one of them is lost. */
export function isInGit(path: string): boolean {
  return /(^|\/)\.git\//.test(path);
}

/** Reads the tables. The volume must have the thin format. */
export class ThinRows {
  readonly #sql: Record<keyof typeof SQL, StatementSync>;

  constructor(db: DatabaseSync) {
    this.#sql = statementsOf(db, SQL);
  }

  roots(): ThinRoot[] {
    return this.#sql.roots.all() as unknown as ThinRoot[];
  }

  file(number: number): ThinFile | undefined {
    return this.#sql.file.get(number) as ThinFile | undefined;
  }

  /** The size of the chunks that are only in the user's own files. */
  folderBytes(): number {
    return this.#sql.folderBytes.get()!.bytes as number;
  }

  /** A path has several rows while its file is being replaced. */
  filesAt(root: number, path: string): ThinFile[] {
    return this.#sql.filesAt.all(root, path) as unknown as ThinFile[];
  }

  /** The next `max` files below a directory, in the order of their paths. The empty path is the root. */
  filesBelow(root: number, dir: string, max: number, after?: ThinFile): ThinFile[] {
    // "0" follows "/", and SQLite sorts a blob after any text.
    const end = dir === "" ? new Uint8Array(1) : `${dir}0`;
    const start = after?.path ?? (dir && `${dir}/`);
    return this.#sql.filesBelow.all(root, start, after?.number ?? 0, end, max) as unknown as ThinFile[];
  }

  /** Some of the files that have these contents. */
  filesWith(content: Uint8Array): ThinFile[] {
    return this.#sql.filesWith.all(content) as unknown as ThinFile[];
  }

  /** Some further files that have a chunk, the newest first. */
  spares(id: Uint8Array): { file: number; offset: number }[] {
    return this.#sql.spares.all(id) as { file: number; offset: number }[];
  }
}

const SQL = {
  roots: "SELECT * FROM thin_root",
  // The plus makes it one scan of the table, instead of a look-up for each chunk.
  folderBytes: "SELECT total(length) AS bytes FROM chunk WHERE +pack < 0 AND " +
    `-pack NOT IN (SELECT number FROM thin_file WHERE path GLOB '${KEPT_DIRECTORY}/*')`,
  file: "SELECT * FROM thin_file WHERE number = ?",
  filesAt: "SELECT * FROM thin_file WHERE root = ? AND path = ?",
  filesBelow: "SELECT * FROM thin_file WHERE root = ? AND (path, number) > (?, ?) AND path < ? " +
    "ORDER BY path, number LIMIT +?",
  filesWith: "SELECT * FROM thin_file WHERE content = ? LIMIT 16",
  spares: "SELECT file, offset FROM thin_spare WHERE id = ? ORDER BY file DESC LIMIT 16",
} as const;
