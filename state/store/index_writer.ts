import type { DatabaseSync, StatementSync } from "node:sqlite";
import type { EdgeRow } from "./edge_row.ts";
import { edgeSum, type NodeRow, packNode, ROOT_INO, unpackNode, xattrSum } from "./node_row.ts";
import { statementsOf } from "./statements.ts";
import { nodesIn } from "./queries.ts";
import type { Named } from "./history/change_reader.ts";

const DEPTH_MAX = 10_000;

/** A file's row, cached for one transaction. */
interface Held {
  row: NodeRow | undefined;
  id: string;
  /** The row before the transaction, and the record that wrote it. */
  readonly before: { since: number; data: Uint8Array } | undefined;
  isChanged: boolean;
  /** Whether the file got a new version in this transaction. */
  isVersion: boolean;
  /** Versions that were superseded within this transaction. */
  readonly passed: Uint8Array[];
}

/** A name, and the record that added it. */
export interface EdgeFound extends EdgeRow {
  readonly since: number;
}

/**
 * Changes the index in transactions, each of which is one record of the journal. A row's previous state moves
 * to the matching `_past` table. File rows are written at the commit, names at once.
 */
export class IndexWriter {
  /** The record that the transaction becomes. */
  seq = 0;
  /** The highest inode number and entry number ever assigned. */
  #lastIno: number;
  #lastEid: number;
  readonly #held = new Map<number, Held>();
  /** The node ids that this transaction looked up, added, removed or reassigned, with their inode numbers. */
  readonly #inos = new Map<string, number | undefined>();
  /** The composite ids among them, which contain a `~`. */
  readonly #joined = new Set<string>();
  /** A name of each file that this transaction has made or asked about: every new version needs its path. */
  readonly #names = new Map<number, Pick<Named, "parent" | "name">>();
  /** The name that was found last. A removal looks it up for the documents, and again for the index. */
  #lastFound: EdgeFound & { readonly parent: number } | undefined;
  #isOpen = false;
  readonly #db: DatabaseSync;
  readonly #sql: Record<keyof typeof SQL, StatementSync>;

  constructor(db: DatabaseSync) {
    this.#db = db;
    this.#sql = statementsOf(db, SQL);
    this.seq = Number(this.meta("seq") ?? 0);
    this.#lastIno = Number(this.meta("lastIno") ?? 0);
    this.#lastEid = Number(this.meta("lastEid") ?? 0);
  }

  begin(): void {
    this.#sql.begin.all();
    this.seq++;
    this.#isOpen = true;
  }

  /** Writes all changed rows and commits. `applied` is the last operation that the index now contains. */
  commit(applied: number): void {
    for (const [ino, held] of this.#held) if (held.isChanged) this.#writeNode(ino, held);
    this.setMeta("applied", applied);
    this.setMeta("seq", this.seq);
    this.setMeta("lastIno", this.#lastIno);
    this.setMeta("lastEid", this.#lastEid);
    this.#sql.commit.all();
    this.#forget();
  }

  /** Discards the transaction. On a full disk SQLite has already rolled it back. */
  rollback(): void {
    this.#forget();
    if (this.#db.isTransaction) this.#db.exec("ROLLBACK");
    this.seq = Number(this.meta("seq") ?? 0);
  }

  #forget(): void {
    this.#isOpen = false;
    this.#held.clear();
    this.#inos.clear();
    this.#joined.clear();
    this.#names.clear();
    this.#lastFound = undefined;
  }

  meta(key: string): unknown {
    return (this.#sql.meta.get(key) as { value: unknown } | undefined)?.value;
  }

  setMeta(key: string, value: number | string | Uint8Array): void {
    this.#sql.setMeta.run(key, value);
  }

  removeMeta(key: string): void {
    this.#sql.removeMeta.run(key);
  }

  /** The file's row, if it exists. To modify it in place, get it from `change`. */
  node(ino: number): NodeRow | undefined {
    return this.#hold(ino).row;
  }

  /**
   * The file's node id, which is permanent and the same on all replicas. Undefined if the file does not
   * exist.
   */
  id(ino: number): string | undefined {
    const { row, id } = this.#hold(ino);
    return row && id;
  }

  /** The local inode number for a node id, if any. */
  inoOf(id: string): number | undefined {
    if (this.#inos.has(id)) return this.#inos.get(id);
    const ino = (this.#sql.inoOf.get(id) as { ino: number } | undefined)?.ino;
    // A merge asks five times for each file.
    if (this.#isOpen && !id.includes("~")) this.#inos.set(id, ino);
    return ino;
  }

  /** The composite ids that consist of this id, a `~` and a suffix. */
  joinedIds(id: string): string[] {
    const rows = this.#sql.joinedIds.all(`${id}~`, `${id}\x7f`) as { id: string }[];
    const ids = rows.map((row) => row.id).filter((joined) => !this.#inos.has(joined));
    for (const joined of this.#joined) {
      if (joined.startsWith(`${id}~`) && this.#inos.get(joined) !== undefined) ids.push(joined);
    }
    return ids;
  }

  setId(ino: number, id: string): void {
    const held = this.#hold(ino);
    if (held.row === undefined) return;
    this.#leaveId(held.id, ino);
    this.#takeId(id, ino);
    held.id = id;
    held.isChanged = true;
  }

  /** Like `node`, but marks the row to be written at the commit. */
  change(ino: number): NodeRow | undefined {
    const held = this.#hold(ino);
    if (held.row !== undefined) held.isChanged = true;
    return held.row;
  }

  addNode(row: NodeRow, id: string): void {
    const held = this.#hold(row.ino, row.ino > this.#lastIno);
    held.row = row;
    held.id = id;
    held.isChanged = true;
    this.#takeId(id, row.ino);
    this.#lastIno = Math.max(this.#lastIno, row.ino);
  }

  removeNode(ino: number): void {
    const held = this.#hold(ino);
    if (held.row === undefined) return;
    held.row = undefined;
    held.isChanged = true;
    this.#leaveId(held.id, ino);
    for (const { name } of this.#sql.xattrNames.all(ino) as { name: string }[]) {
      this.setXattr(ino, name, null);
    }
    this.#sql.removeOrphan.run(ino);
  }

  /**
   * Like `change`, for a file that is about to get new contents. History keeps every version, even within one
   * transaction.
   */
  changeVersion(ino: number): NodeRow | undefined {
    const held = this.#hold(ino);
    if (held.row === undefined) return undefined;
    if (held.isVersion) held.passed.push(packNode(held.row).slice());
    held.isVersion = held.isChanged = true;
    return held.row;
  }

  edge(parent: number, name: string): EdgeFound | undefined {
    if (this.#lastFound?.parent === parent && this.#lastFound.name === name) return this.#lastFound;
    const row = this.#sql.edge.get(parent, name) as { eid: number; ino: number; since: number } | undefined;
    this.#lastFound = row && { parent, name, eid: row.eid, ino: row.ino, since: row.since };
    return this.#lastFound;
  }

  /** A name of the file. */
  edgeTo(ino: number): { readonly parent: number; readonly name: string } | undefined {
    const found = this.#names.get(ino) ?? this.#sql.edgeTo.get(ino) as Named | undefined;
    if (found && this.#db.isTransaction) this.#names.set(ino, found);
    return found;
  }

  /** A file's path in the volume: "" for the root, `/a/b` for others. Undefined if it is unreachable. */
  pathOf(ino: number | undefined): string | undefined {
    let path = "";
    let at = ino;
    for (let depth = 0; at !== ROOT_INO; depth++) {
      const edge = at === undefined || depth > DEPTH_MAX ? undefined : this.edgeTo(at);
      if (edge === undefined) return undefined;
      path = `/${edge.name}${path}`;
      at = edge.parent;
    }
    return path;
  }

  /** The names that match a GLOB pattern, in any order. Scans all names, a million in 0.1 s. */
  named(pattern: string): Iterable<Omit<Named, "eid">> {
    return this.#sql.named.iterate(pattern) as Iterable<Omit<Named, "eid">>;
  }

  /** The entries of a folder whose names sort from `first` up to, but not including, `end`. */
  namesBetween(parent: number, first: string, end: string): Pick<Named, "name" | "ino">[] {
    return this.#sql.namesBetween.all(parent, first, end) as unknown as Pick<Named, "name" | "ino">[];
  }

  namesOf(ino: number): (EdgeFound & { readonly parent: number })[] {
    return this.#sql.namesOf.all(ino) as unknown as (EdgeFound & { readonly parent: number })[];
  }

  inside(parent: number): number[] {
    return (this.#sql.inside.all(parent) as { ino: number }[]).map(({ ino }) => ino);
  }

  /** An entry number for a name that the Worker creates. These are odd, and the main isolate's are even. */
  nextEid(): number {
    return this.#lastEid + 1 + this.#lastEid % 2;
  }

  addEdge(parent: number, { eid, name, ino }: EdgeRow): void {
    this.#lastEid = Math.max(this.#lastEid, eid);
    const held = this.#held.get(ino);
    if (held?.row?.nlink === 0 && held.before === undefined) this.#names.getOrInsert(ino, { parent, name });
    this.#sql.addEdge.run(eid, parent, name, ino, this.seq, edgeSum(eid, parent, name, ino));
  }

  removeEdge(parent: number, { eid, name, ino, since }: EdgeFound): void {
    this.#names.delete(ino);
    this.#lastFound = undefined;
    if (since < this.seq) {
      this.#sql.pastEdge.run(eid, parent, name, ino, since, this.seq, edgeSum(eid, parent, name, ino));
    }
    this.#sql.removeEdge.run(eid);
  }

  xattrs(ino: number): Map<string, Uint8Array> {
    const rows = this.#sql.xattrs.all(ino) as { name: string; value: Uint8Array }[];
    return new Map(rows.map(({ name, value }) => [name, value]));
  }

  /** Sets an attribute, or removes it where `value` is null. */
  setXattr(ino: number, name: string, value: Uint8Array | null): void {
    this.#sql.pastXattr.run(this.seq, ino, name, this.seq);
    if (value === null) this.#sql.removeXattr.run(ino, name);
    else this.#sql.setXattr.run(ino, name, value, this.seq, xattrSum(ino, name, value));
  }

  /**
   * Names the tree as this transaction leaves it. Returns false, and changes nothing, if the name is taken.
   */
  addSnapshot(name: string, sec: number, by: string): boolean {
    return this.#sql.addSnapshot.run(name, this.seq, sec, by).changes === 1;
  }

  removeSnapshot(name: string): void {
    this.#sql.removeSnapshot.run(name);
  }

  *contents(): Generator<Uint8Array> {
    for (const { content } of nodesIn(this.#db)) if (content !== null) yield content;
  }

  addOrphan(ino: number): void {
    this.#sql.addOrphan.run(ino);
  }

  removeOrphan(ino: number): void {
    this.#sql.removeOrphan.run(ino);
  }

  orphans(): number[] {
    return (this.#sql.orphans.all() as { ino: number }[]).map(({ ino }) => ino);
  }

  /** Maps each unsettled file to the number of its first unsettled operation. */
  unsettled(): Map<number, number> {
    const rows = this.#sql.unsettled.all() as { ino: number; number: number }[];
    return new Map(rows.map(({ ino, number }) => [ino, number]));
  }

  /** `number` is undefined for a file that is settled. */
  setUnsettled(ino: number, number: number | undefined): void {
    if (number === undefined) this.#sql.settle.run(ino);
    else this.#sql.unsettle.run(ino, number);
  }

  #takeId(id: string, ino: number): void {
    this.#inos.set(id, ino);
    if (id.includes("~")) this.#joined.add(id);
  }

  #leaveId(id: string, ino: number): void {
    if ((this.#inos.get(id) ?? ino) === ino) this.#inos.set(id, undefined);
  }

  #hold(ino: number, isNew = false): Held {
    let held = this.#held.get(ino);
    if (held === undefined) {
      const found = isNew ? undefined : this.#sql.node.get(ino) as
        | { id: string; since: number; data: Uint8Array }
        | undefined;
      held = {
        row: found && unpackNode(ino, found.data),
        id: found?.id ?? "",
        before: found && { since: found.since, data: found.data },
        isChanged: false,
        isVersion: false,
        passed: [],
      };
      this.#held.set(ino, held);
    }
    return held;
  }

  #writeNode(ino: number, { row, id, before, passed }: Held): void {
    if (before !== undefined) this.#sql.pastNode.run(ino, before.since, this.seq, before.data);
    for (const data of passed) this.#sql.pastNode.run(ino, this.seq, this.seq, data);
    if (row !== undefined) this.#sql.putNode.run(ino, id, this.seq, packNode(row));
    else if (before !== undefined) this.#sql.removeNode.run(ino);
  }
}

const SQL = {
  begin: "BEGIN IMMEDIATE",
  commit: "COMMIT",
  meta: "SELECT value FROM meta WHERE key = ?",
  setMeta: "INSERT OR REPLACE INTO meta(key, value) VALUES(?, ?)",
  removeMeta: "DELETE FROM meta WHERE key = ?",
  node: "SELECT id, since, data FROM node WHERE ino = ?",
  putNode: "INSERT OR REPLACE INTO node(ino, id, since, data) VALUES(?, ?, ?, ?)",
  removeNode: "DELETE FROM node WHERE ino = ?",
  pastNode: "INSERT INTO node_past(ino, since, until, data) VALUES(?, ?, ?, ?)",
  inoOf: "SELECT ino FROM node WHERE id = ?",
  joinedIds: "SELECT id FROM node WHERE id > ? AND id < ?",
  edge: "SELECT eid, ino, since FROM edge WHERE parent = ? AND name = ?",
  edgeTo: "SELECT parent, name FROM edge WHERE ino = ? LIMIT 1",
  namesOf: "SELECT eid, parent, name, ino, since FROM edge WHERE ino = ?",
  named: "SELECT parent, name, ino FROM edge WHERE name GLOB ?",
  namesBetween: "SELECT name, ino FROM edge WHERE parent = ? AND name >= ? AND name < ?",
  inside: "SELECT ino FROM edge WHERE parent = ?",
  xattrs: "SELECT name, value FROM xattr WHERE ino = ?",
  addEdge: "INSERT INTO edge(eid, parent, name, ino, since, sum) VALUES(?, ?, ?, ?, ?, ?)",
  removeEdge: "DELETE FROM edge WHERE eid = ?",
  pastEdge: "INSERT INTO edge_past(eid, parent, name, ino, since, until, sum) VALUES(?, ?, ?, ?, ?, ?, ?)",
  xattrNames: "SELECT name FROM xattr WHERE ino = ?",
  setXattr: "INSERT OR REPLACE INTO xattr(ino, name, value, since, sum) VALUES(?, ?, ?, ?, ?)",
  removeXattr: "DELETE FROM xattr WHERE ino = ? AND name = ?",
  pastXattr: "INSERT INTO xattr_past(ino, name, value, since, until, sum) " +
    "SELECT ino, name, value, since, ?, sum FROM xattr WHERE ino = ? AND name = ? AND since < ?",
  addSnapshot: "INSERT OR IGNORE INTO snapshot(name, seq, sec, by) VALUES(?, ?, ?, ?)",
  removeSnapshot: "DELETE FROM snapshot WHERE name = ?",
  addOrphan: "INSERT OR IGNORE INTO orphan(ino) VALUES(?)",
  removeOrphan: "DELETE FROM orphan WHERE ino = ?",
  orphans: "SELECT ino FROM orphan",
  unsettled: "SELECT ino, number FROM unsettled",
  unsettle: "INSERT OR REPLACE INTO unsettled(ino, number) VALUES(?, ?)",
  settle: "DELETE FROM unsettled WHERE ino = ?",
} as const;
