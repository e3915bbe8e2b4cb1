import type { DatabaseSync, StatementSync } from "node:sqlite";
import { checkEdge, type EdgeRow } from "../edge_row.ts";
import { KEPT, unpackKept } from "./retained_history.ts";
import { checkMoment, type Moment } from "./record_times.ts";
import { type NodeRow, unpackNode } from "../node_row.ts";
import { statementsOf } from "../statements.ts";

/**
 * A time as a name: `2026-11-25` or `2026-11-25T22:10`, with optional seconds and `Z`. Without `Z` it is
 * local time.
 */
const TIME_NAME = /^\d{4}-\d\d-\d\d(T\d\d:\d\d(:\d\d)?Z?)?$/;
/** The tree after one record of the journal. */
const RECORD_NAME = /^@\d{1,15}$/;
const PAGE = 1000;

/** A snapshot: a name for the tree after one journal record. */
export interface SnapshotRow {
  readonly name: string;
  readonly seq: number;
  /** Seconds since 1970. */
  readonly sec: number;
  readonly by: string;
}

/** One past state of a file's contents or attributes. */
export interface PastNode {
  /** The record that wrote this state, and that record's time in seconds since 1970. */
  readonly since: number;
  readonly sec: number;
  readonly node: NodeRow;
}

/**
 * A file that a name led to, from record `since` up to, but not including, `until`. That is Infinity if it
 * still does.
 */
export interface NameTarget {
  readonly ino: number;
  readonly since: number;
  readonly until: number;
}

interface EdgeSum {
  readonly eid: number;
  readonly sum: number;
}

/** Reads the tree as it was after journal record `seq`: the rows with `since` ≤ `seq` < `until`. */
export class PastReader {
  readonly #sql: Record<keyof typeof SQL, StatementSync>;

  constructor(db: DatabaseSync) {
    this.#sql = statementsOf(db, SQL);
  }

  snapshots(): SnapshotRow[] {
    return this.#sql.snapshots.all() as unknown as SnapshotRow[];
  }

  snapshot(name: string): SnapshotRow | undefined {
    return this.#sql.snapshot.get(name) as SnapshotRow | undefined;
  }

  /**
   * The record that a name below `/snap/VOLUME` stands for: a snapshot, `@RECORD`, or a time. A record that was thinned out is
   * absent: a restore must not get an older tree in its place.
   */
  recordNamed(name: string): number | undefined {
    const snapshot = this.snapshot(name);
    if (snapshot !== undefined) return snapshot.seq;
    const seq = Number(name.slice(1));
    if (RECORD_NAME.test(name)) return this.keptUpTo(seq)?.seq === seq ? seq : undefined;
    if (!TIME_NAME.test(name)) return undefined;
    // Date.parse takes a day without a time of day as UTC.
    const ms = Date.parse(name.includes("T") ? name : `${name}T00:00`);
    return Number.isNaN(ms) ? undefined : this.recordAt(ms / 1000)?.seq;
  }

  /**
   * The last record at or before `sec` (seconds since 1970) that thinning has kept. Undefined before the
   * first record. `nowSec` is the current time.
   */
  recordAt(
    sec: number,
    nowSec: number = Date.now() / 1000,
  ): { readonly seq: number; readonly sec: number } | undefined {
    const last = this.#lastAt(sec, nowSec);
    if (last === undefined) return undefined;
    checkMoment(last);
    return this.keptUpTo(last.seq);
  }

  /** The last record up to `last` whose tree is kept whole, with its time in seconds since 1970. */
  keptUpTo(last: number): { readonly seq: number; readonly sec: number } | undefined {
    const seq = this.#wholeUpTo(last);
    const row = this.#sql.moment.get(seq) as Moment | undefined;
    if (row === undefined) return undefined;
    checkMoment(row);
    return { seq, sec: row.time };
  }

  /** Like `keptUpTo`, but goes on past transactions that wrote no record, and so have no time. */
  lastKept(last: number): { readonly seq: number; readonly sec: number } | undefined {
    for (;;) {
      const whole = this.#wholeUpTo(last);
      const row = this.#sql.momentBefore.get(whole + 1) as Moment | undefined;
      if (row === undefined) return undefined;
      if (row.seq === whole) return this.keptUpTo(whole);
      last = row.seq;
    }
  }

  /** Whether thinning has kept the whole tree after this record. */
  isWhole(seq: number): boolean {
    return this.#wholeUpTo(seq) === seq;
  }

  #wholeUpTo(last: number): number {
    const { value } = (this.#sql.meta.get(KEPT) ?? {}) as { value?: Uint8Array };
    const { from, points } = unpackKept(value);
    return last >= from ? last : Math.max(
      (this.#sql.snapshotUpTo.get(last) as { seq: number | null }).seq ?? 0,
      points.findLast((point) => point <= last) ?? 0,
    );
  }

  /**
   * The last record at or before that time. If the clock was wrong for a while, records are out of time
   * order. Of the two conflicting groups of records, the one that spans fewer hours is taken to have the
   * wrong times.
   */
  #lastAt(sec: number, nowSec: number): Moment | undefined {
    const last = this.#sql.recordAt.get(sec) as Moment | undefined;
    const later = this.#sql.firstLater.get(sec, nowSec) as Moment | undefined;
    if (last === undefined || later === undefined || later.seq > last.seq) return last;
    const { hours, laterHours } = this.#sql.hours.get(sec, sec, nowSec, later.seq, last.seq) as {
      hours: number;
      laterHours: number;
    };
    return hours > laterHours ? last : this.#sql.momentBefore.get(later.seq) as Moment | undefined;
  }

  node(ino: number, seq: number): NodeRow | undefined {
    const row = this.#sql.node.get(ino, seq) ?? this.#sql.pastNode.get(ino, seq, seq);
    return row && unpackNode(ino, (row as { data: Uint8Array }).data);
  }

  edge(parent: number, name: string, seq: number): EdgeRow | undefined {
    const found = this.#sql.edge.get(parent, name, seq) ?? this.#sql.pastEdge.get(parent, name, seq, seq);
    if (found === undefined) return undefined;
    const { eid, ino, sum } = found as { eid: number; ino: number; sum: number };
    checkEdge({ eid, parent, name, ino, sum });
    return { eid, name, ino };
  }

  /** The directory's names after number `eid`, at most `max`, oldest first. */
  list(parent: number, seq: number, eid: number, max: number): EdgeRow[] {
    const rows = this.#sql.list.all(parent, eid, seq, parent, eid, seq, seq, max);
    return (rows as unknown as (EdgeRow & { sum: number })[]).map(({ eid, name, ino, sum }) => {
      checkEdge({ eid, parent, name, ino, sum });
      return { eid, name, ino };
    });
  }

  /** All of `list`. Each page is read when the one before it has been handled. */
  *pages(parent: number, seq: number): Generator<EdgeRow[]> {
    for (let eid = 0;;) {
      const page = this.list(parent, seq, eid, PAGE);
      yield page;
      if (page.length < PAGE) return;
      eid = page[page.length - 1].eid;
    }
  }

  xattrs(ino: number, seq: number): Map<string, Uint8Array> {
    const rows = this.#sql.xattrs.all(ino, seq, ino, seq, seq) as { name: string; value: Uint8Array }[];
    return new Map(rows.map(({ name, value }) => [name, value]));
  }

  /** The last `max` files that a name in a directory led to, newest first. */
  led(parent: number, name: string, max: number): NameTarget[] {
    const rows = this.#sql.led.all(parent, name, parent, name, max) as unknown as (NameTarget & EdgeSum)[];
    return rows.map(({ eid, ino, sum, since, until }) => {
      checkEdge({ eid, parent, name, ino, sum });
      return { ino, since, until: until ?? Infinity };
    });
  }

  /**
   * Up to `max` kept states of a file's row, newest first. Only versions below `before`, and records below
   * `until`, count.
   */
  history(
    ino: number,
    max: number,
    { before = Infinity, until = Infinity }: { readonly before?: number; readonly until?: number } = {},
  ): PastNode[] {
    const now = this.#sql.now.get(ino) as PastRow | undefined;
    const from = before === Infinity ? Number.MAX_SAFE_INTEGER : this.#lastUpTo(ino, before - 1) + 1;
    // One record may hold many versions, some of them too new.
    const later = before === Infinity ? 0 : this.#sql.within.all(ino, from).length;
    const past = this.#sql.history.all(ino, Math.min(from, until - 1), max + later);
    const rows = [...now ? [now] : [], ...past as unknown as PastRow[]].map(({ since, time, sum, data }) => {
      if (time !== null) checkMoment({ seq: since, time, sum: sum! });
      return { since, sec: time ?? 0, node: unpackNode(ino, data) };
    });
    return rows.filter(({ since, node }) => since < until && node.version < before).slice(0, max);
  }

  /**
   * Of all present and past rows with the link target or the contents of `row`, the one that got them first. It scans all rows,
   * so remember the answer.
   */
  firstLike(row: NodeRow): NodeRow {
    const bytes = row.target === "" ? row.content : new TextEncoder().encode(row.target);
    const content = row.content?.toHex();
    let first = row;
    for (const found of this.#sql.containing.iterate(bytes, bytes)) {
      const other = unpackNode(found.ino as number, found.data as Uint8Array);
      const isSame = other.target === row.target && (row.target !== "" || other.content?.toHex() === content);
      if (isSame && other.version < first.version) first = other;
    }
    return first;
  }

  /** The file's last row that had this version of its contents. */
  version(ino: number, version: number): NodeRow | undefined {
    const [found] = this.history(ino, 1, { before: version + 1 });
    return found?.node.version === version ? found.node : undefined;
  }

  /**
   * The last record after which the file's version was at most `version`. Versions increase with records, so
   * a binary search works.
   */
  #lastUpTo(ino: number, version: number): number {
    let low = 0;
    let high = Number.MAX_SAFE_INTEGER - 1;
    while (low < high) {
      const middle = low + Math.ceil((high - low) / 2);
      const found = this.#sql.upTo.get(ino, middle) as { data: Uint8Array } | undefined;
      if (found === undefined || unpackNode(ino, found.data).version <= version) low = middle;
      else high = middle - 1;
    }
    return low;
  }
}

interface PastRow {
  readonly since: number;
  readonly time: number | null;
  readonly sum: number | null;
  readonly data: Uint8Array;
}

const WAS = "since <= ? AND until > ?";

const SQL = {
  snapshots: "SELECT name, seq, sec, by FROM snapshot ORDER BY seq, name",
  snapshot: "SELECT name, seq, sec, by FROM snapshot WHERE name = ?",
  recordAt: "SELECT seq, time, sum FROM moment WHERE time <= ? ORDER BY seq DESC LIMIT 1",
  firstLater: "SELECT seq, time, sum FROM moment WHERE time > ? AND time <= ? ORDER BY seq LIMIT 1",
  hours: "SELECT count(DISTINCT CASE WHEN time <= ? THEN time / 3600 END) AS hours, " +
    "count(DISTINCT CASE WHEN time > ? AND time <= ? THEN time / 3600 END) AS laterHours " +
    "FROM moment WHERE seq BETWEEN ? AND ?",
  momentBefore: "SELECT seq, time, sum FROM moment WHERE seq < ? ORDER BY seq DESC LIMIT 1",
  moment: "SELECT seq, time, sum FROM moment WHERE seq = ?",
  snapshotUpTo: "SELECT max(seq) AS seq FROM snapshot WHERE seq <= ?",
  meta: "SELECT value FROM meta WHERE key = ?",
  node: "SELECT data FROM node WHERE ino = ? AND since <= ?",
  pastNode: `SELECT data FROM node_past WHERE ino = ? AND ${WAS} ORDER BY since DESC LIMIT 1`,
  edge: "SELECT eid, ino, sum FROM edge WHERE parent = ? AND name = ? AND since <= ?",
  pastEdge: `SELECT eid, ino, sum FROM edge_past WHERE parent = ? AND name = ? AND ${WAS} LIMIT 1`,
  list: "SELECT eid, name, ino, sum FROM edge WHERE parent = ? AND eid > ? AND since <= ? UNION ALL " +
    `SELECT eid, name, ino, sum FROM edge_past WHERE parent = ? AND eid > ? AND ${WAS} ORDER BY eid LIMIT +?`,
  xattrs: "SELECT name, value FROM xattr WHERE ino = ? AND since <= ? UNION ALL " +
    `SELECT name, value FROM xattr_past WHERE ino = ? AND ${WAS} ORDER BY name`,
  led: "SELECT eid, ino, sum, since, NULL AS until FROM edge WHERE parent = ? AND name = ? UNION ALL " +
    "SELECT eid, ino, sum, since, until FROM edge_past WHERE parent = ? AND name = ? ORDER BY since DESC LIMIT +?",
  now: "SELECT since, time, sum, data FROM node LEFT JOIN moment ON seq = since WHERE ino = ?",
  history:
    "SELECT since, time, sum, data FROM node_past LEFT JOIN moment ON seq = since WHERE ino = ? AND since <= ? " +
    "ORDER BY since DESC, node_past.rowid DESC LIMIT +?",
  containing: "SELECT ino, data FROM node WHERE instr(data, ?) UNION ALL " +
    "SELECT ino, data FROM node_past WHERE instr(data, ?)",
  upTo: "SELECT data FROM node_past WHERE ino = ? AND since <= ? ORDER BY since DESC, rowid DESC LIMIT 1",
  within: "SELECT data FROM node_past WHERE ino = ? AND since = ? ORDER BY rowid",
} as const;
