import type { DatabaseSync, StatementSync } from "node:sqlite";
import { openSqlite } from "../../lib/sqlite.ts";
import { NineError } from "../../os/mod.ts";
import { ChangeReader, type Span } from "./history/change_reader.ts";
import { contentsAuthor } from "./contents_author.ts";
import { type RecordAuthor, recordAuthors } from "./history/record_authors.ts";
import { type RecordTransaction, transactionsOf } from "./history/transactions_of.ts";
import { SHORTENED, type Shortened, shortenedOf } from "./history/shortened_history.ts";
import { ChunkRows } from "./chunk_rows.ts";
import { type MeshNames, nodeNames } from "./copies/node_names.ts";
import { copiesSeen, type CopySeen } from "./copies/copies_seen.ts";
import { areConcurrent, type Written } from "./copies/concurrent_records.ts";
import { revivedFiles } from "./documents/revived_files.ts";
import { checkEdge, type EdgeRow } from "./edge_row.ts";
import { type NodeHead, type NodeRow, unpackHead, unpackNode, xattrSum } from "./node_row.ts";
import { PastReader } from "./history/past_reader.ts";
import { type Author, authorOf, lostName } from "../tree/mod.ts";
import { ARRIVING_BYTES } from "./absent_rows.ts";
import { countLacking, headsOf } from "./copies/sync_state.ts";
import { unseenFiles } from "./copies/unseen_files.ts";
import { isThin, ThinRows } from "./thin_rows.ts";

/**
 * Up to this many names, conflicts are counted at every call. Above it, counting takes at most
 * 1/COUNT_PAUSE_FACTOR of the time.
 */
const COUNTED_NAMES_MAX = 100_000;
const COUNT_PAUSE_FACTOR = 100;

type ConflictRow = Pick<EdgeRow, "name" | "ino"> & { readonly parent: number };

/**
 * A consistent view of the index as of the last `renew`. It contains exactly the operations up to `applied`.
 * Lookups are synchronous and take a few microseconds.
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
  #namedCopy: StatementSync | undefined;
  #conflicts = { files: [] as readonly ConflictRow[], untilMs: 0 };
  readonly chunks: ChunkRows;
  readonly thin: ThinRows;
  readonly past: PastReader;
  readonly changes: ChangeReader;
  /** The number of the last operation that this view holds. */
  applied = 0;

  constructor(path: string) {
    const db = this.#db = openSqlite(path, { readOnly: true });
    using undone = new DisposableStack();
    undone.defer(() => db.close());
    // No mmap: a bad sector or a truncated file would kill the node with SIGBUS, where a read only fails.
    db.exec("PRAGMA mmap_size = 0; PRAGMA cache_size = -32768");
    this.#edge = db.prepare("SELECT eid, ino, sum FROM edge WHERE parent = ? AND name = ?");
    this.#node = db.prepare("SELECT data FROM node WHERE ino = ?");
    // Aggregate all rows into two values: passing a value from SQLite to JavaScript costs more than finding
    // it.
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
    this.thin = new ThinRows(db);
    this.past = new PastReader(db);
    this.changes = new ChangeReader(db);
    db.exec("BEGIN");
    this.applied = Number(this.meta("applied") ?? 0);
    undone.move();
  }

  /** Moves the view to the latest commit. */
  renew(): void {
    // The last renewal may have failed between COMMIT and BEGIN, for example at a bad sector.
    this.#db.exec(this.#db.isTransaction ? "COMMIT; BEGIN" : "BEGIN");
    this.applied = Number(this.meta("applied") ?? 0);
  }

  /** Whether the volume has met another replica. The key of a machine whose backup was restored here has no name. */
  hasMetReplica(): boolean {
    this.#namedCopy ??= this.#db.prepare("SELECT 1 FROM copy WHERE name IS NOT NULL LIMIT 1");
    return this.#namedCopy.get() !== undefined;
  }

  nodeNames(mesh: MeshNames | undefined): Map<string, string> {
    return nodeNames(this.#db, mesh);
  }

  /**
   * The volume's replicas and their progress. One that was silent for `retentionSec` is no longer waited for.
   */
  copies(nowSec: number, retentionSec?: number): CopySeen[] {
    return copiesSeen(this.#db, nowSec, retentionSec);
  }

  /** Pages of the files that changed since the replica with these keys last had all records. */
  unseenBy(keys: readonly Uint8Array[]): Generator<NodeHead[]> {
    return unseenFiles(this.#db, keys);
  }

  /** Defined if the size limit of history has deleted young versions within the last week. */
  historyShortened(nowSec: number): Shortened | undefined {
    return shortenedOf(this.meta(SHORTENED), nowSec);
  }

  /** See `recordAuthors`. */
  authorsIn(span: Span): RecordAuthor[] {
    return recordAuthors(this.#db, span);
  }

  /** See `contentsAuthor`. */
  authorOf(row: NodeRow): string | undefined {
    return contentsAuthor(this.#db, row);
  }

  /** See `transactionsOf`. */
  transactionsOf(author: Author, from: number, to: number): RecordTransaction[] {
    return transactionsOf(this.#db, author, from, to);
  }

  /** See `areConcurrent`. */
  areConcurrent(earlier: Written, later: Written): boolean {
    return areConcurrent(this.#db, earlier, later);
  }

  /** The authors whose records are here, each with its key and its number of records. */
  authors(): { author: Author; key: Uint8Array; number: number }[] {
    const rows = this.#db.prepare("SELECT author, key, number FROM author").all() as unknown as {
      author: Uint8Array;
      key: Uint8Array;
      number: number;
    }[];
    return rows.map((row) => ({ ...row, author: authorOf(row.author) }));
  }

  /** A fingerprint that is equal for replicas with the same records. It begins with the number of records. */
  heads(): string {
    return headsOf(this.#db);
  }

  /** The entries of a directory whose names are `prefix` and a hexadecimal number. */
  numberedNames(parent: number, prefix: string): { name: string; ino: number }[] {
    return this.#db.prepare("SELECT name, ino FROM edge WHERE parent = ? AND name > ? AND name < ?")
      .all(parent, prefix, `${prefix}g`) as { name: string; ino: number }[];
  }

  conflicts(): number {
    return this.conflictFiles().length;
  }

  /**
   * The files with a conflict name. That includes real names, such as the name of a file whose writer
   * continued after losing a conflict. Unless it `mustBeCurrent`, the list of a large volume may be some seconds old.
   */
  conflictFiles({ mustBeCurrent = false } = {}): readonly ConflictRow[] {
    const beganMs = performance.now();
    if (!mustBeCurrent && beganMs < this.#conflicts.untilMs) return this.#conflicts.files;
    const rows = this.#db.prepare("SELECT parent, name, ino FROM edge WHERE name GLOB '*.conflict-*'").all();
    const files = (rows as unknown as ConflictRow[]).filter(({ name }) => lostName(name) !== undefined);
    // The query scans all names, a million in 0.1 s, so a large volume reuses the last list for a while.
    const tookMs = performance.now() - beganMs;
    const isLarge = this.lastEid() > COUNTED_NAMES_MAX;
    this.#conflicts = { files, untilMs: isLarge ? beganMs + tookMs * COUNT_PAUSE_FACTOR : 0 };
    return files;
  }

  /** See `revivedFiles`. */
  revivedFiles(): string[] {
    return revivedFiles(this.#db);
  }

  /** The number of absent chunks, not counting those that wait to be fetched on demand. */
  lacking(): number {
    return countLacking(this.#db);
  }

  /** Like `lacking`, without the large contents of a thin volume, which exchanges do not fetch. */
  wanted(): number {
    if (!this.isThin) return this.lacking();
    return this.#db.prepare("SELECT count(*) AS count FROM absent WHERE later = 0").get()!.count as number;
  }

  get isThin(): boolean {
    return isThin(this.#db);
  }

  /** The size of a first copy whose contents are still arriving; undefined for any other volume. */
  arrivingBytes(): number | undefined {
    return this.meta(ARRIVING_BYTES) as number | undefined;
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

  /** Like `list`, but faster: it unpacks only the fields that a listing shows. */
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

  /** The first operation that wrote to the file since its last version, if any. */
  unsettledFrom(ino: number): number | undefined {
    return (this.#unsettled.get(ino) as { number: number } | undefined)?.number;
  }

  /** The highest inode number and entry number ever assigned. */
  lastIno(): number {
    return Number(this.meta("lastIno") ?? 0);
  }
  lastEid(): number {
    return Number(this.meta("lastEid") ?? 0);
  }

  /** The totals of the volume, and the number of its last record. */
  counts(): Record<"files" | "names" | "chunks" | "contentBytes" | "record", number> & {
    folderBytes?: number;
  } {
    const counts = this.#db.prepare(
      "SELECT (SELECT count(*) FROM node) AS files, (SELECT count(*) FROM edge) AS names, " +
        "count(*) AS chunks, coalesce(sum(length), 0) AS contentBytes FROM chunk",
    ).get() as Record<"files" | "names" | "chunks" | "contentBytes", number>;
    if (!this.isThin) return { ...counts, record: this.seq };
    const folderBytes = this.thin.folderBytes();
    return { ...counts, contentBytes: counts.contentBytes - folderBytes, folderBytes, record: this.seq };
  }

  /** The journal record that this view shows. */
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
