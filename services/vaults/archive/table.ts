import { randomBytes } from "node:crypto";
import { mkdirSync, rmSync } from "node:fs";
import type { DatabaseSync, StatementSync } from "node:sqlite";
import { openSqlite } from "../../../lib/sqlite.ts";
import { crc32 } from "node:zlib";
import { NineError } from "../../../os/mod.ts";
import { FixedPacker } from "../../../state/operation/mod.ts";
import { rowsOf, run, sameBytes, statementsOf } from "../../../state/store/mod.ts";
import { type Archive, partsOfArchive, type Point } from "../head/mod.ts";
import type { Objects } from "../objects/mod.ts";
import { startOf, tally } from "./entry.ts";
import { type Change, packChange, unpackChanges, unpackPoints, writeChanges, writePoints } from "./parts.ts";

const FILE = "archive.sqlite";
/** More than this leaves the head for objects. */
const RECENT_POINTS_MAX = 32;
const RECENT_BYTES_MAX = 16 * 1024;

export type NewPoint = Omit<Point, "number" | "id" | "files" | "bytes"> & { readonly id?: string };
type Stored = Omit<Archive, "chunkKey" | "clock" | "thinnedSec">;

/**
 * A writer's copy of an archive, in SQLite. The file has exactly the contents of some of the archive's objects. The entries of the
 * head and all new work stay in an open transaction until a committed head names objects with them, so a failed update leaves no trace.
 */
export class ArchiveTable implements Disposable {
  readonly #db: DatabaseSync;
  readonly #sql: Record<keyof typeof SQL, StatementSync>;
  readonly #packer = new FixedPacker();
  #stored: Stored = emptyArchive();
  #sum = 0;
  /** The points that are in no object yet, and the number from which on the changes are in none. */
  readonly #recentPoints = new Map<number, Point>();
  #recentFrom = 0;
  /** The point that `set` adds to. */
  #next = { number: 1, files: 0, bytes: 0, hasChanges: false };
  /** Whether `save` has something new to store. */
  isChanged = false;

  /** Without a folder it is in memory. */
  constructor(readonly folder?: string) {
    if (folder !== undefined) mkdirSync(folder, { recursive: true, mode: 0o700 });
    this.#db = openSqlite(folder === undefined ? ":memory:" : `${folder}/${FILE}`);
    try {
      this.#db.exec(SCHEMA);
      this.#sql = statementsOf(this.#db, SQL);
    } catch (thrown) {
      this.#db.close();
      throw thrown;
    }
  }

  static remove(folder: string): void {
    for (const end of ["", "-journal"]) rmSync(`${folder}/${FILE}${end}`, { force: true });
  }

  get generation(): string {
    return this.#stored.generation;
  }

  /** Becomes a copy of the archive. Returns false if the vault has lost a part; all points are then marked as incomplete. */
  async load(objects: Objects, archive: Archive | undefined): Promise<boolean> {
    const wanted = partsOfArchive(archive);
    const loaded = new Set(this.#sql.parts.all().map(({ name }) => name));
    if (!loaded.isSubsetOf(new Set(wanted.map(({ name }) => name)))) {
      for (const table of ["part", "point", "change"]) run(this.#db, `DELETE FROM ${table}`);
      loaded.clear();
    }
    if (archive === undefined) return true;
    let isWhole = true;
    for (const ref of wanted.filter(({ name }) => !loaded.has(name))) {
      const bytes = await objects.read(ref);
      if (bytes === undefined) isWhole = false;
      else if (archive.points.includes(ref)) unpackPoints(bytes).forEach((point) => this.#insertPoint(point));
      else unpackChanges(bytes).forEach((change) => this.#insert(change));
      this.#sql.addPart.run(ref.name);
    }
    if (isWhole) this.#commit();
    this.#recentFrom = this.#lastNumber + 1;
    for (const change of unpackChanges(Uint8Array.fromBase64(archive.recentChanges))) this.#insert(change);
    for (const point of archive.recentPoints) this.putPoint(point);
    this.#stored = archive;
    // Rows that have all just come from the vault are right, whatever sum another writer has left.
    this.#sum = isWhole && loaded.size > 0 ? archive.sum : this.#sumOfRows();
    this.isChanged = false;
    if (!isWhole) {
      for (const point of this.points()) this.putPoint({ ...point, isIncomplete: true });
      this.rewriteAll();
    }
    this.beginPoint();
    return isWhole;
  }

  /** In the order of their numbers. */
  points(): Point[] {
    return this.#sql.points.all().map(pointIn);
  }

  pointsFrom(number: number): Point[] {
    return this.#sql.pointsFrom.all(number).map(pointIn);
  }

  snapshots(): Point[] {
    return this.#sql.snapshots.all().map(pointIn);
  }

  pointNamed(id: string): Point | undefined {
    return this.#sql.named.all(id).map(pointIn)[0];
  }

  get lastPoint(): Point | undefined {
    return this.#sql.lastPoint.all().map(pointIn)[0];
  }

  /** The path's entry after all changes so far. */
  latest(path: string): Uint8Array | null {
    return this.#sql.latest.get(...split(path))?.entry as Uint8Array | null ?? null;
  }

  entryAt(path: string, point: number): Uint8Array | null {
    return this.#sql.entryAt.get(...split(path), point)?.entry as Uint8Array | null ?? null;
  }

  /** The entries of a folder after all changes so far, by their names. */
  children(path: string): Map<string, Uint8Array> {
    const rows = this.#sql.children.all(`${path}/`) as { name: string; entry: Uint8Array }[];
    return new Map(rows.map(({ name, entry }) => [name, entry]));
  }

  /** The changes of a range of points. Those of one path come together, in order. */
  changes(first = 0, last: number = Number.MAX_SAFE_INTEGER): IteratorObject<Change> {
    const source = first === 0 ? "change NOT INDEXED" : "change INDEXED BY change_by_point";
    return Iterator.from(rowsOf<Change>(
      this.#db,
      `SELECT parent || name AS path, point, entry FROM ${source} WHERE point BETWEEN ${first} AND ${last} ORDER BY parent, name, point`,
    ));
  }

  /** The descriptors of the contents that the points from this one on have added. */
  *contents(first = 0): Generator<Uint8Array> {
    for (const { entry } of this.changes(first)) {
      const content = entry && startOf(entry).content;
      if (content) yield content;
    }
  }

  get nextNumber(): number {
    return this.#next.number;
  }

  /** Whether the point that is being made differs from the one before it. */
  get hasChanges(): boolean {
    return this.#next.hasChanges;
  }

  /** Gives a path its entry in the point that is being made. It replaces one that the path has got in this point. */
  set(path: string, entry: Uint8Array | null, before: Uint8Array | null = this.latest(path)): void {
    if (sameBytes(entry, before)) return;
    tally(this.#next, before, -1);
    tally(this.#next, entry, 1);
    this.#next.hasChanges = true;
    const point = this.#next.number;
    // A folder's rights can change between two visits of one path.
    const isAgain = before !== null && this.#sql.has.get(...split(path), point) !== undefined;
    this.replace(isAgain ? [{ path, point, entry: before }] : [], [{ path, point, entry }]);
  }

  /** Ends the point that is being made. */
  addPoint(facts: NewPoint): void {
    const { number, files, bytes } = this.#next;
    const id = facts.id ?? randomBytes(6).toHex();
    this.putPoint({ ...facts, id, number, files: Math.max(0, files), bytes: Math.max(0, bytes) });
    this.beginPoint();
  }

  /** Begins the next point, with the totals of the last. */
  beginPoint(): void {
    const { files = 0, bytes = 0 } = this.lastPoint ?? {};
    this.#next = { number: this.#lastNumber + 1, files, bytes, hasChanges: false };
  }

  putPoint(point: Point): void {
    this.removePoint(point.number);
    this.#insertPoint(point);
    this.#sum = this.#sum + pointSum(point) >>> 0;
    this.#recentPoints.set(point.number, point);
  }

  /** Like `replace`, this reaches the vault only after `rewriteAll`. */
  removePoint(number: number): void {
    for (const row of this.#sql.removePoint.all(number)) this.#sum = this.#sum - pointSum(pointIn(row)) >>> 0;
    this.#recentPoints.delete(number);
    this.isChanged = true;
  }

  replace(removed: readonly Change[], added: readonly Change[]): void {
    for (const change of removed) {
      this.#sql.remove.run(...split(change.path), change.point);
      this.#sum = this.#sum - this.#sumOf(change) >>> 0;
    }
    for (const change of added) {
      this.#insert(change);
      this.#sum = this.#sum + this.#sumOf(change) >>> 0;
    }
  }

  /** Makes the next `save` write everything to new objects. */
  rewriteAll(): void {
    this.#stored = emptyArchive();
    this.#recentFrom = 0;
    for (const point of this.points()) this.#recentPoints.set(point.number, point);
    this.isChanged = true;
  }

  /** Throws if the disk has changed a row. A lost row would cost a version its contents. */
  verify(): void {
    if (this.#sumOfRows() === this.#sum) return;
    if (this.folder !== undefined) ArchiveTable.remove(this.folder);
    throw new NineError(
      "EAGAIN",
      "The index of the vault's restore points was damaged in this data directory: the next update builds it again",
    );
  }

  /** Writes the objects that are due, and returns the fields for the next head. */
  async save(objects: Objects): Promise<Stored> {
    const { generation, points, changes } = this.#stored;
    const stored = { ...emptyArchive(), generation, points, changes, sum: this.#sum };
    const recentPoints = [...this.#recentPoints.values()];
    const recent = new FixedPacker();
    const fitsHead = recentPoints.length <= RECENT_POINTS_MAX &&
      this.changes(this.#recentFrom).every((change) =>
        packChange(recent, change).packed().length <= RECENT_BYTES_MAX
      );
    this.isChanged = false;
    if (fitsHead) {
      return this.#stored = { ...stored, recentPoints, recentChanges: recent.packed().toBase64() };
    }
    stored.points = [...points, ...await writePoints(objects, recentPoints)];
    stored.changes = [...changes, ...await writeChanges(objects, this.changes(this.#recentFrom))];
    this.#recentPoints.clear();
    this.#recentFrom = this.#next.number;
    return this.#stored = stored;
  }

  /** Call when a head with the result of `save` is in force. */
  committed(archive: Archive): void {
    if (archive.recentPoints.length > 0 || archive.recentChanges !== "") return;
    run(this.#db, "DELETE FROM part");
    for (const { name } of partsOfArchive(archive)) this.#sql.addPart.run(name);
    this.#commit();
  }

  [Symbol.dispose](): void {
    if (this.#db.isOpen) this.#db.close();
  }

  get #lastNumber(): number {
    return this.#sql.lastNumber.get()!.number as number;
  }

  #commit(): void {
    run(this.#db, "COMMIT");
    run(this.#db, "BEGIN");
  }

  #insert({ path, point, entry }: Change): void {
    this.#sql.add.run(...split(path), point, entry);
  }

  #insertPoint(point: Point): void {
    this.#sql.putPoint.run(point.number, point.id, point.snapshot ? 1 : 0, JSON.stringify(point));
  }

  #sumOf(change: Change): number {
    return crc32(packChange(this.#packer.begin(), change).packed());
  }

  #sumOfRows(): number {
    const ofPoints = this.points().reduce((sum, point) => sum + pointSum(point) >>> 0, 0);
    return this.changes().reduce((sum, change) => sum + this.#sumOf(change) >>> 0, ofPoints);
  }
}

function emptyArchive(): Stored {
  return {
    generation: randomBytes(8).toHex(),
    sum: 0,
    points: [],
    changes: [],
    recentPoints: [],
    recentChanges: "",
  };
}

/** The folder with its last slash, and the name. */
function split(path: string): [string, string] {
  const cut = path.lastIndexOf("/") + 1;
  return [path.slice(0, cut), path.slice(cut)];
}

function pointIn({ json }: Record<string, unknown>): Point {
  return JSON.parse(json as string);
}

/** Covers the fields that decide when a point expires. */
function pointSum({ number, id, timeMs, ageSec, isKept, snapshot }: Point): number {
  return crc32(JSON.stringify([number, id, timeMs, ageSec, isKept, snapshot?.holders]));
}

const SCHEMA = `
  PRAGMA cache_size = -8192; PRAGMA secure_delete = FAST;
  BEGIN;
  CREATE TABLE IF NOT EXISTS part(name TEXT PRIMARY KEY) WITHOUT ROWID;
  CREATE TABLE IF NOT EXISTS point(number INTEGER PRIMARY KEY, id TEXT NOT NULL, isSnapshot INTEGER NOT NULL, json TEXT NOT NULL);
  CREATE INDEX IF NOT EXISTS point_by_id ON point(id);
  CREATE TABLE IF NOT EXISTS change(parent TEXT, name TEXT, point INTEGER, entry BLOB, PRIMARY KEY (parent, name, point)) WITHOUT ROWID;
  CREATE INDEX IF NOT EXISTS change_by_point ON change(point);
`;

const SQL = {
  parts: "SELECT name FROM part",
  addPart: "INSERT OR IGNORE INTO part VALUES(?)",
  points: "SELECT json FROM point ORDER BY number",
  pointsFrom: "SELECT json FROM point WHERE number >= ? ORDER BY number",
  snapshots: "SELECT json FROM point WHERE isSnapshot",
  named: "SELECT json FROM point WHERE id = ?",
  lastPoint: "SELECT json FROM point ORDER BY number DESC LIMIT 1",
  lastNumber:
    "SELECT max(coalesce((SELECT max(number) FROM point), 0), coalesce((SELECT max(point) FROM change), 0)) AS number",
  putPoint: "INSERT OR REPLACE INTO point VALUES(?, ?, ?, ?)",
  removePoint: "DELETE FROM point WHERE number = ? RETURNING json",
  latest: "SELECT entry FROM change WHERE parent = ? AND name = ? ORDER BY point DESC LIMIT 1",
  entryAt:
    "SELECT entry FROM change WHERE parent = ? AND name = ? AND point <= ? ORDER BY point DESC LIMIT 1",
  // With max(), SQLite takes the other columns from the row that has the maximum.
  children:
    "SELECT name, entry FROM (SELECT name, entry, max(point) FROM change WHERE parent = ? GROUP BY name) WHERE entry IS NOT NULL",
  has: "SELECT 1 FROM change WHERE parent = ? AND name = ? AND point = ?",
  add: "INSERT OR REPLACE INTO change VALUES(?, ?, ?, ?)",
  remove: "DELETE FROM change WHERE parent = ? AND name = ? AND point = ?",
} as const;
