import { NineError } from "../../9p/mod.ts";
import { DatabaseSync, type StatementSync } from "node:sqlite";
import { ChangeReader } from "./change_reader.ts";
import { ChunkRows } from "./chunk_rows.ts";
import { type MeshNames, nodeNames } from "./copies/node_names.ts";
import { copiesSeen, type CopySeen } from "./copies/copies_seen.ts";
import { checkEdge, type EdgeRow } from "./edge_row.ts";
import { type NodeHead, type NodeRow, unpackHead, unpackNode, xattrSum } from "./node_row.ts";
import { PastReader } from "./past_reader.ts";
import { type Author, authorOf, lostName } from "../tree/mod.ts";
import { countLacking, headsOf } from "./copies/sync_state.ts";
import { unseenFiles } from "./copies/unseen_files.ts";

/** Up to so many names, conflicts are counted at each call; beyond, for one part in so many of the time. */
const COUNTED_NAMES_MAX = 100_000;
const COUNT_PAUSE_FACTOR = 100;

/**
 * The index as it was at one moment, the last `renew`: a reader sees all of an operation or nothing of it, and that
 * operation's number is `applied`. Everything is answered at once, in some microseconds.
 */
export class IndexReader implements Disposable {
  readonly #db: DatabaseSync;
  readonly #edge: StatementSync;
  readonly #node: StatementSync;
  readonly #list: StatementSync;
  readonly #xattr: StatementSync;
  readonly #xattrs: StatementSync;
  readonly #meta: StatementSync;
  readonly #unsettled: StatementSync;
  #conflicts = { count: 0, untilMs: 0 };
  readonly chunks: ChunkRows;
  readonly past: PastReader;
  readonly changes: ChangeReader;
  /** The number of the last operation that this view holds. */
  applied = 0;

  constructor(path: string) {
    const db = this.#db = new DatabaseSync(path, { readOnly: true });
    using undone = new DisposableStack();
    undone.defer(() => db.close());
    // Not mapped: a bad sector, or a file that is cut short, would end the node with SIGBUS, where a read is an error.
    db.exec("PRAGMA mmap_size = 0; PRAGMA cache_size = -32768");
    this.#edge = db.prepare("SELECT eid, ino, sum FROM edge WHERE parent = ? AND name = ?");
    this.#node = db.prepare("SELECT data FROM node WHERE ino = ?");
    // Two values for all rows: each value that SQLite hands to JavaScript costs more than finding it.
    this.#list = db.prepare(
      "SELECT json_group_array(json_array(eid, name, ino, sum, length(data))) AS edges, " +
        "CAST(group_concat(data, '') AS BLOB) AS data " +
        "FROM (SELECT eid, name, edge.ino, sum, data FROM edge JOIN node ON node.ino = edge.ino " +
        "WHERE parent = ? AND eid > ? ORDER BY eid LIMIT +?)",
    );
    this.#xattr = db.prepare("SELECT value, sum FROM xattr WHERE ino = ? AND name = ?");
    this.#xattrs = db.prepare("SELECT name FROM xattr WHERE ino = ? ORDER BY name");
    this.#meta = db.prepare("SELECT value FROM meta WHERE key = ?");
    this.#unsettled = db.prepare("SELECT number FROM unsettled WHERE ino = ?");
    this.chunks = new ChunkRows(db);
    this.past = new PastReader(db);
    this.changes = new ChangeReader(db);
    db.exec("BEGIN");
    this.applied = Number(this.meta("applied") ?? 0);
    undone.move();
  }

  /** Looks at the index as it is now. */
  renew(): void {
    // The last time may have failed in between, as at a bad sector.
    this.#db.exec(this.#db.isTransaction ? "COMMIT; BEGIN" : "BEGIN");
    this.applied = Number(this.meta("applied") ?? 0);
  }

  /** The name of the node behind each author. */
  nodeNames(mesh: MeshNames | undefined): Map<string, string> {
    return nodeNames(this.#db, mesh);
  }

  /** The copies of the volume, and how far each is. Those that were not heard of for `retentionSec` are not waited for. */
  copies(nowSec: number, retentionSec?: number): CopySeen[] {
    return copiesSeen(this.#db, nowSec, retentionSec);
  }

  /** Pages of the files that changed since the copy with these keys last had all records. */
  unseenBy(keys: readonly Uint8Array[]): Generator<NodeHead[]> {
    return unseenFiles(this.#db, keys);
  }

  /** Whose records are here, as which key each writes, and how many there are. */
  authors(): { author: Author; key: Uint8Array; number: number }[] {
    const rows = this.#db.prepare("SELECT author, key, number FROM author").all() as unknown as {
      author: Uint8Array;
      key: Uint8Array;
      number: number;
    }[];
    return rows.map((row) => ({ ...row, author: authorOf(row.author) }));
  }

  /** The same for two copies that have the same records: begins with how many that are. */
  heads(): string {
    return headsOf(this.#db);
  }

  /** How many files have a conflict name, also for their own: so has a file whose writer went on after it lost. */
  conflicts(): number {
    const beganMs = performance.now();
    if (beganMs < this.#conflicts.untilMs) return this.#conflicts.count;
    const names = this.#db.prepare("SELECT name FROM edge WHERE name GLOB '*.conflict-*'").all();
    const count = names.filter(({ name }) => lostName(name as string) !== undefined).length;
    // It looks at every name, a million in a tenth of a second, so a large volume is not counted each time.
    const tookMs = performance.now() - beganMs;
    const isLarge = this.lastEid() > COUNTED_NAMES_MAX;
    this.#conflicts = { count, untilMs: isLarge ? beganMs + tookMs * COUNT_PAUSE_FACTOR : 0 };
    return count;
  }

  /** How many contents are not here, and not because nobody read them yet. */
  lacking(): number {
    return countLacking(this.#db);
  }

  edge(parent: number, name: string): EdgeRow | undefined {
    const row = this.#edge.get(parent, name) as { eid: number; ino: number; sum: number } | undefined;
    if (row === undefined) return undefined;
    checkEdge({ ...row, parent, name });
    return { eid: row.eid, name, ino: row.ino };
  }

  node(ino: number): NodeRow | undefined {
    const row = this.#node.get(ino) as { data: Uint8Array } | undefined;
    return row && unpackNode(ino, row.data);
  }

  /** The files after number `ino`, at most `max`, by number. */
  nodesAfter(ino: number, max: number): NodeRow[] {
    const rows = this.#db.prepare("SELECT ino, data FROM node WHERE ino > ? ORDER BY ino LIMIT +?").all(
      ino,
      max,
    );
    return (rows as { ino: number; data: Uint8Array }[]).map(({ ino, data }) => unpackNode(ino, data));
  }

  /** The directory's names after number `eid`, at most `max`, oldest first, each with its file. */
  list(parent: number, eid: number, max: number): (EdgeRow & { readonly node: NodeRow })[] {
    return this.#listed(parent, eid, max, unpackNode);
  }

  /** The same, faster, with only as much of each file as a listing shows. */
  listHeads(parent: number, eid: number, max: number): (EdgeRow & { readonly node: NodeHead })[] {
    return this.#listed(parent, eid, max, unpackHead);
  }

  #listed<Node>(
    parent: number,
    after: number,
    max: number,
    unpack: (ino: number, packed: Uint8Array) => Node,
  ) {
    const { edges, data } = this.#list.get(parent, after, max) as { edges: string; data: Uint8Array };
    let at = 0;
    return (JSON.parse(edges) as ListRow[]).map(([eid, name, ino, sum, bytes]) => {
      checkEdge({ eid, parent, name, ino, sum });
      return { eid, name, ino, node: unpack(ino, data.subarray(at, at += bytes)) };
    }).sort((a, b) => a.eid - b.eid);
  }

  xattr(ino: number, name: string): Uint8Array | undefined {
    const row = this.#xattr.get(ino, name) as { value: Uint8Array; sum: number } | undefined;
    if (row !== undefined && xattrSum(ino, name, row.value) !== row.sum) {
      throw new NineError("EIO", `The attribute ${name} of file ${ino} does not match its checksum`);
    }
    return row?.value;
  }

  xattrNames(ino: number): string[] {
    return (this.#xattrs.all(ino) as { name: string }[]).map(({ name }) => name);
  }

  /** The first operation that wrote to the file since its last version; undefined where there is none. */
  unsettledFrom(ino: number): number | undefined {
    return (this.#unsettled.get(ino) as { number: number } | undefined)?.number;
  }

  /** The highest numbers ever given to a file and to a name. */
  lastIno(): number {
    return Number(this.meta("lastIno") ?? 0);
  }
  lastEid(): number {
    return Number(this.meta("lastEid") ?? 0);
  }

  /** What there is, and how far the journal is. */
  counts(): Record<"files" | "names" | "chunks" | "contentBytes" | "record", number> {
    const counts = this.#db.prepare(
      "SELECT (SELECT count(*) FROM node) AS files, (SELECT count(*) FROM edge) AS names, " +
        "count(*) AS chunks, coalesce(sum(length), 0) AS contentBytes FROM chunk",
    ).get() as Record<"files" | "names" | "chunks" | "contentBytes", number>;
    return { ...counts, record: Number(this.meta("seq")) };
  }

  /** The record of the journal that this view is of. */
  get seq(): number {
    return Number(this.meta("seq"));
  }

  meta(key: string): unknown {
    return (this.#meta.get(key) as { value: unknown } | undefined)?.value;
  }

  [Symbol.dispose](): void {
    this.#db.close();
  }
}

type ListRow = [eid: number, name: string, ino: number, sum: number, dataBytes: number];
