import type { DatabaseSync, StatementSync } from "node:sqlite";
import { openSqlite } from "../../../../lib/sqlite.ts";
import { killPoint } from "../../../../lib/supervisor/mod.ts";
import { BLOCK_BYTES, childOf, split } from "../entry.ts";
import type { GrowingAt, Kind, Replaced, Side } from "../types.ts";

/** A name as it was when both sides last agreed. A side that differs from it has changed. */
export interface Base {
  readonly kind: Kind;
  readonly size: number;
  /** Of the blocks of a file, or of a symlink's target. */
  readonly hashes: string;
  readonly folder: Recorded;
  readonly tree: Recorded;
  /** The volume's name for the contents of a large file, in base64. */
  readonly content?: string;
  /** The hashes that the folder's file had when it was found damaged, or `SUSPECTED`. See damage.ts. */
  readonly damaged?: string;
  /** If these contents came from the tree: the earlier ones that an editor may still show, oldest first. */
  readonly replaced?: readonly Replaced[];
  /** With `replaced`: a program is known to have read these contents in the folder. */
  readonly isRead?: boolean;
}

/** In place of a base's hashes: they are those of the tree's file, which has not been read. See backup/adopt_tree.ts. */
export const UNREAD = "unread";

/** Each side has its own attributes here, since a file system may not hold those of the other. */
export interface Recorded {
  readonly id: string;
  readonly stamp: string;
  readonly version?: number;
  readonly mode: number;
  readonly mtime: string;
  /** Their hash, or empty for none. */
  readonly xattrs: string;
  readonly growing?: GrowingAt;
}

/** Enough of a base to tell that nothing has changed. */
export type Stamps = readonly [name: string, folder: string, tree: string];

/** Why a name that no rule ignores is not sent, or that the user has allowed it. */
export type Hold = IgnoreHold | OldFileHold;
export type IgnoreHold = "was ignored" | "syncthing" | "released";
/** See engine/old_files.ts. `old STAMP`: with this stamp, the file equals a version that was deleted or moved away. */
export type OldFileHold = "maybe old" | `old ${string}` | "wanted";

/** Selects the bases of growing files. No hash or time has a quotation mark or a space. */
const IS_GROWING = `instr(rest, '"growing ') > 0`;
/** Selects the bases that have `replaced`, but not `isRead`. No other part of a base is a list of objects. */
const IS_UNREAD_ARRIVAL = "substr(rest, -3) = '}]]'";
/** The second of the ctime, with which a stamp ends. */
const CHANGED_SEC = "CAST(substr(folder_stamp, length(rtrim(folder_stamp, '0123456789.')) + 1) AS INTEGER)";
const SCHEMA = `
  PRAGMA locking_mode = EXCLUSIVE; PRAGMA journal_mode = WAL; PRAGMA synchronous = NORMAL;
  PRAGMA journal_size_limit = 4194304;
  CREATE TABLE IF NOT EXISTS meta (key TEXT PRIMARY KEY, value TEXT NOT NULL) WITHOUT ROWID;
  CREATE TABLE IF NOT EXISTS bases (
    dir TEXT NOT NULL, name TEXT NOT NULL, folder_stamp TEXT NOT NULL, tree_stamp TEXT NOT NULL,
    folder_id TEXT NOT NULL, tree_id TEXT NOT NULL, kind TEXT NOT NULL, size INTEGER NOT NULL, rest TEXT NOT NULL,
    PRIMARY KEY (dir, name)
  ) WITHOUT ROWID;
  CREATE TABLE IF NOT EXISTS holds (path TEXT PRIMARY KEY, hold TEXT NOT NULL) WITHOUT ROWID;
  CREATE INDEX IF NOT EXISTS by_folder_id ON bases (folder_id);
  CREATE INDEX IF NOT EXISTS growing ON bases (dir, name) WHERE ${IS_GROWING};
  CREATE INDEX IF NOT EXISTS by_tree_id ON bases (tree_id)`;
/** `0` follows `/`. */
const BELOW = "(dir = ?1 OR dir >= ?1 || '/' AND dir < ?1 || '0')";
const SQLITE_CORRUPT = 11;
const SQLITE_NOTADB = 26;

/**
 * The bases of one folder, in SQLite. Losing it, or its last commits, loses no data: without a base nothing is deleted,
 * and files that differ are a conflict. But it must never be ahead of either side, so commit after syncing both.
 */
export class BaseIndex implements Disposable {
  /** An index is locked while it is open, so other folders of this Worker read it through the same connection. */
  static readonly #open = new Map<string, BaseIndex>();
  readonly #db: DatabaseSync;
  readonly #statements = new Map<string, StatementSync>();
  #totals: { files: number; bytes: number } | undefined;
  /** Called when a path gets a new base, or the bases of another path. */
  onSet: ((path: string, isMoved: boolean, kind?: Kind) => void) | undefined;
  #holds: Map<string, Hold> | undefined;

  /** `onChange` is called when the base of a large file at or below a path may have changed. */
  constructor(readonly file: string, readonly onChange: (path: string) => void = () => {}) {
    this.#db = openSqlite(file);
    try {
      // Errors of `exec` have no `errcode`.
      for (const sql of SCHEMA.split(";")) this.#db.prepare(sql).all();
    } catch (thrown) {
      this.#db.close();
      throw thrown;
    }
    BaseIndex.#open.set(file, this);
  }

  /** Reads another folder's index. */
  static read<T>(file: string, read: (index: BaseIndex) => T): T {
    const open = BaseIndex.#open.get(file);
    if (open) return read(open);
    using index = new BaseIndex(file);
    return read(index);
  }

  copyFrom(other: BaseIndex): void {
    for (const table of ["meta", "bases", "holds"]) {
      for (
        const row of other.#prepared(`SELECT * FROM ${table}`).iterate() as Iterable<unknown> as Iterable<
          string[]
        >
      ) {
        this.#write(`INSERT OR REPLACE INTO ${table} VALUES (${row.map(() => "?").join()})`, ...row);
        killPoint();
      }
    }
  }

  static isDamage(thrown: unknown): boolean {
    const code = ((thrown as { errcode?: number } | null)?.errcode ?? 0) & 0xff;
    return code === SQLITE_CORRUPT || code === SQLITE_NOTADB || thrown instanceof SyntaxError;
  }

  get(path: string): Base | undefined {
    const row = this.#row(
      "SELECT kind, size, folder_id, folder_stamp, tree_id, tree_stamp, rest FROM bases WHERE dir = ? AND name = ?",
      ...split(path),
    ) as [Kind, number, string, string, string, string, string] | undefined;
    if (row === undefined) return undefined;
    const [hashes, content, folder, tree, damaged, replaced, isRead] = JSON.parse(row[6]);
    const recorded = (
      id: string,
      stamp: string,
      [mode, mtime, xattrs, version, growing]: [number, string, string, number, string?],
    ): Recorded => ({
      id,
      stamp,
      mode,
      mtime,
      xattrs,
      version: version ?? undefined,
      ...growing && { growing: growing === "growing here" ? "here" : "elsewhere" },
    });
    return {
      kind: row[0],
      size: row[1],
      hashes,
      content: content ?? undefined,
      damaged: damaged || undefined,
      ...replaced && { replaced },
      ...isRead && { isRead },
      folder: recorded(row[2], row[3], folder),
      tree: recorded(row[4], row[5], tree),
    };
  }

  set(path: string, { kind, size, hashes, content, damaged, replaced, isRead, folder, tree }: Base): void {
    const packed = ({ mode, mtime, xattrs, version, growing }: Recorded) =>
      growing ? [mode, mtime, xattrs, version, `growing ${growing}`] : [mode, mtime, xattrs, version];
    const optional = replaced ? [damaged ?? "", replaced, ...isRead ? [true] : []] : damaged ? [damaged] : [];
    const rest = JSON.stringify([hashes, content, packed(folder), packed(tree), ...optional]);
    const values = [folder.stamp, tree.stamp, folder.id, tree.id, kind, size, rest];
    this.onSet?.(path, false, kind);
    const totals = this.#totals;
    const row = [...split(path), ...values];
    const isNew = this.#write("INSERT OR IGNORE INTO bases VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?)", ...row) > 0;
    if (kind !== "directory" && (!isNew || size > BLOCK_BYTES)) this.onChange(path);
    if (!isNew) {
      this.#write("REPLACE INTO bases VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?)", ...row);
    } else if (totals) {
      // A first scan is asked for its progress again and again.
      this.#totals = kind === "directory" ? totals : { files: totals.files + 1, bytes: totals.bytes + size };
    }
  }

  /** The stamps of all names in a directory. */
  children(dir: string): Stamps[] {
    const sql = "SELECT name, folder_stamp, tree_stamp FROM bases WHERE dir = ?";
    return this.#prepared(sql).all(dir) as unknown as Stamps[];
  }

  /** The names in a directory that sort from `first` up to, but not including, `end`. */
  namesBetween(dir: string, first: string, end: string): string[] {
    const rows = this.#prepared("SELECT name FROM bases WHERE dir = ? AND name >= ? AND name < ?").all(
      dir,
      first,
      end,
    );
    return (rows as unknown as [string][]).map(([name]) => name);
  }

  stamps(path: string): Stamps | undefined {
    const sql = "SELECT name, folder_stamp, tree_stamp FROM bases WHERE dir = ? AND name = ?";
    return this.#row(sql, ...split(path)) as Stamps | undefined;
  }

  /** Some of the paths that had this file. */
  pathsOf(side: Side, id: string): string[] {
    const rows = this.#prepared(`SELECT dir, name FROM bases WHERE ${side}_id = ? LIMIT 64`).all(id);
    return (rows as unknown as [string, string][]).map(([dir, name]) => childOf(dir, name));
  }

  /** The files that the tree marks as still being written: all, or those of one writer. */
  growingPaths(at: GrowingAt | "" = ""): string[] {
    const sql = `SELECT dir, name FROM bases INDEXED BY growing WHERE ${IS_GROWING} AND instr(rest, ?) > 0`;
    const rows = this.#prepared(sql).all(`"growing ${at}`);
    return (rows as unknown as [string, string][]).map(([dir, name]) => childOf(dir, name));
  }

  /** Some regular files, with the upper ones first. */
  sample(): string[] {
    const rows = this.#prepared("SELECT dir, name FROM bases WHERE kind = 'file' LIMIT 64").all();
    return (rows as unknown as [string, string][]).map(([dir, name]) => childOf(dir, name));
  }

  /** Some files and symlinks with the latest change times in the folder up to the second `untilSec`, the latest first. */
  lastChanged(untilSec: number): string[] {
    const rows = this.#prepared(
      `SELECT dir, name, ${CHANGED_SEC} AS sec FROM bases WHERE kind != 'directory' AND sec BETWEEN 1 AND ? ORDER BY sec DESC LIMIT 64`,
    ).all(untilSec);
    return (rows as unknown as [string, string][]).map(([dir, name]) => childOf(dir, name));
  }

  /** The files whose incoming versions no program is known to have read, the latest first. */
  unreadArrivals(max: number): string[] {
    const sql = `SELECT dir, name FROM bases WHERE ${IS_UNREAD_ARRIVAL} ORDER BY ${CHANGED_SEC} DESC LIMIT ?`;
    const rows = this.#prepared(sql).all(max);
    return (rows as unknown as [string, string][]).map(([dir, name]) => childOf(dir, name));
  }

  /** Sets `isRead` in the bases of a file of the folder. */
  noteRead(id: string): void {
    const rest = "json_insert(rest, '$[#]', json('true'))";
    this.#write(`UPDATE bases SET rest = ${rest} WHERE folder_id = ? AND ${IS_UNREAD_ARRIVAL}`, id);
  }

  /** The regular files above a size, at or below a path. */
  filesLargerThan(bytes: number, path: string): string[] {
    return this.#pathsAt(path, `kind = 'file' AND size > ${bytes}`);
  }

  /** The symlinks at or below a path. */
  symlinksAt(path: string): string[] {
    return this.#pathsAt(path, "kind = 'symlink'");
  }

  #pathsAt(path: string, condition: string): string[] {
    const select = `SELECT dir, name FROM bases WHERE ${condition}`;
    const rows = path === ""
      ? this.#prepared(select).all()
      : this.#prepared(`${select} AND ${BELOW} UNION ALL ${select} AND dir = ?2 AND name = ?3`).all(
        path,
        ...split(path),
      );
    return (rows as unknown as [string, string][]).map(([dir, name]) => childOf(dir, name));
  }

  forget(path: string): void {
    this.onChange(path);
    this.#write("DELETE FROM bases WHERE dir = ? AND name = ?", ...split(path));
    this.#write(`DELETE FROM bases WHERE ${BELOW}`, path);
  }

  forgetAll(): void {
    this.onChange("");
    this.#write("DELETE FROM bases");
  }

  /** Makes the next pass compare the contents of a file of the folder, or without a path, of all. */
  clearFolderStamps(path?: string): void {
    const sql = "UPDATE bases SET folder_stamp = '' WHERE kind != 'directory'";
    if (path === undefined) this.#write(sql);
    else this.#write(`${sql} AND dir = ? AND name = ?`, ...split(path));
  }

  /** Changes every id of the tree's side, also where it begins a stamp. */
  xorTreeIds(difference: bigint): void {
    // SQLite has no operator for XOR.
    const id = "((tree_id | ?1) - (tree_id & ?1))";
    const stamp =
      `iif(tree_stamp LIKE tree_id || ' %', ${id} || substr(tree_stamp, length(tree_id) + 1), tree_stamp)`;
    this.#write(
      `UPDATE bases SET tree_id = ${id}, tree_stamp = ${stamp} WHERE tree_id != ''`,
      String(difference),
    );
  }

  move(from: string, to: string): void {
    this.onChange(from);
    this.onSet?.(to, true);
    this.forget(to);
    this.#write(
      "UPDATE bases SET dir = ?, name = ? WHERE dir = ? AND name = ?",
      ...split(to),
      ...split(from),
    );
    this.#write(`UPDATE bases SET dir = ?2 || substr(dir, length(?1) + 1) WHERE ${BELOW}`, from, to);
    if (this.holds.size === 0 || this.get(to)?.kind !== "directory") return;
    for (const [path, hold] of [...this.holds]) {
      if (path.startsWith(`${from}/`)) this.setHold(to + path.slice(from.length), hold);
    }
  }

  /** By path. They outlast the bases. */
  get holds(): ReadonlyMap<string, Hold> {
    return this.#holds ??= new Map(
      this.#prepared("SELECT path, hold FROM holds").all() as unknown as [string, Hold][],
    );
  }

  setHold(path: string, hold: Hold | undefined): void {
    if (this.holds.get(path) === hold) return;
    if (hold === undefined) {
      this.#write("DELETE FROM holds WHERE path = ?", path);
      this.#holds!.delete(path);
    } else {
      this.#write("REPLACE INTO holds VALUES (?, ?)", path, hold);
      this.#holds!.set(path, hold);
    }
  }

  /** The number of files and symlinks below a directory. */
  filesBelow(path: string): number {
    return this.#row(`SELECT count(*) FROM bases WHERE ${BELOW} AND kind != 'directory'`, path)![0] as number;
  }

  filePathsBelow(path: string): string[] {
    const sql = `SELECT dir || '/' || name FROM bases WHERE ${BELOW} AND kind != 'directory'`;
    return (this.#prepared(sql).all(path) as unknown as [string][]).map(([one]) => one);
  }

  totals(): { files: number; bytes: number } {
    if (this.#totals !== undefined) return this.#totals;
    const [files, bytes] = this.#row(
      "SELECT count(*), total(size) FROM bases WHERE kind != 'directory'",
    ) as number[];
    return this.#totals = { files, bytes };
  }

  meta(key: string): string | undefined {
    return this.#row("SELECT value FROM meta WHERE key = ?", key)?.[0] as string | undefined;
  }

  setMeta(key: string, value: string): void {
    if (this.meta(key) !== value) this.#write("INSERT OR REPLACE INTO meta VALUES (?, ?)", key, value);
  }

  get hasChanges(): boolean {
    return this.#db.isTransaction;
  }

  commit(): void {
    if (this.hasChanges) this.#db.exec("COMMIT");
  }

  /** Makes all commits survive a power cut. SQLite syncs its log only at a checkpoint. */
  syncToDisk(): void {
    this.#db.exec("PRAGMA wal_checkpoint(PASSIVE)");
  }

  /** Returns the number of changed rows. */
  #write(sql: string, ...values: (string | number)[]): number {
    if (!this.hasChanges) this.#db.exec("BEGIN");
    const changes = Number(this.#prepared(sql).run(...values).changes);
    if (changes > 0) this.#totals = undefined;
    return changes;
  }

  #row(sql: string, ...values: string[]): readonly unknown[] | undefined {
    return this.#prepared(sql).get(...values) as unknown as unknown[] | undefined;
  }

  #prepared(sql: string): StatementSync {
    return this.#statements.getOrInsertComputed(sql, () => {
      const statement = this.#db.prepare(sql);
      statement.setReturnArrays(true);
      return statement;
    });
  }

  /** Discards what is not committed. */
  [Symbol.dispose](): void {
    BaseIndex.#open.delete(this.file);
    this.#db.close();
  }
}
