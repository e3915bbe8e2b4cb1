import { existsSync } from "node:fs";
import type { DatabaseSync } from "node:sqlite";
import { NineError, reasonOf } from "../../os/mod.ts";
import { S } from "../../9p/qid.ts";
import { ChunkReader, decodeDescriptor, type Descriptor, isExternal, Packs } from "../chunks/mod.ts";
import { type Disk, readingDisk } from "../disk/mod.ts";
import { DATABASE, DatabaseGuard, LOG, PACKS } from "../guard/mod.ts";
import { type LogDamage, LogReader } from "../log/mod.ts";
import {
  checkJournal,
  ChunkRows,
  edgeSum,
  FORMAT,
  formatOf,
  metaOf,
  type Named,
  type NodeRow,
  ROOT_INO,
  rowsOf,
  type TreeEdgeColumns,
  unpackNode,
  unpackTreeEdge,
  unpackTreeNode,
  xattrSum,
} from "../store/mod.ts";
import type { NodeId } from "../tree/mod.ts";
import { DocumentsCheck } from "./documents_check.ts";
import { type DatabaseRead, readDatabase } from "./read_database.ts";
import { ExternalReader } from "../external/mod.ts";
import { isThin, THIN_FORMAT } from "../store/thin_rows.ts";

export interface Verified {
  readonly files: number;
  readonly names: number;
  readonly chunks: number;
  readonly bytes: number;
  /**
   * Chunks that are not stored here, because no peer had them or they are fetched on demand. They are not
   * damage.
   */
  readonly absent: number;
  /** Only for a thin volume: how many of the absent chunks belong to current files. */
  readonly absentOfCurrent?: number;
  /**
   * The volume's format, if an older version wrote it. Its pages, files, names and contents are checked. Its
   * documents are checked only after a node has migrated it.
   */
  readonly olderFormat?: number;
  /** Each problem and its location, at most `PROBLEMS_MAX`. */
  readonly problems: readonly string[];
  /** Those of `problems` that are about a file of a thin folder, which may only have been edited or unplugged. */
  readonly thinProblems?: readonly string[];
}

/** Reports the work so far. Called often, because a check blocks its thread. */
type OnProgress = (progress: Pick<Verified, "files" | "bytes">) => void;

const PROBLEMS_MAX = 1000;
/** The oldest format whose rows of files and names have the current layout. */
const OLDEST = 3;
/** The oldest format with today's tables. */
const SAME_TABLES = 7;

/**
 * Verifies a volume, even while a node has it open: every checksum of the index, every name and count, and
 * every chunk of every current or past version. It reads one consistent state and writes nothing, so it works
 * on read-only storage. `disk` gives access to the folder.
 */
export function verify(
  folder: string,
  onProgress?: OnProgress,
  disk?: Disk,
): Verified {
  return verified(folder, disk, "everything", onProgress);
}

/** The scope of a check: all rows, all but the documents, or only whether the documents match the index. */
type Rows = "rows" | "rows but documents" | "documents";

/** The problems in the database's rows. Checks neither its pages nor the packs. */
export function wrongRows(folder: string, what: Rows = "rows"): readonly string[] {
  return verified(folder, undefined, what).problems;
}

function verified(
  folder: string,
  given: Disk | undefined,
  what: "everything" | Rows,
  onProgress?: OnProgress,
): Verified {
  if (!existsSync(folder)) throw new NineError("ENOENT", `There is no volume in ${folder}`);
  const disk = given ?? readingDisk(folder);
  const problems: string[] = [];
  if (what === "everything") problems.push(...damagedPages(disk));
  const none = { files: 0, names: 0, chunks: 0, bytes: 0, absent: 0 };
  let read: DatabaseRead | undefined;
  let found: Verified;
  try {
    read = readDatabase(folder);
    const { db } = read;
    db.exec("BEGIN");
    const format = formatOf(db);
    if (
      SAME_TABLES <= format && format <= FORMAT || isThin(db) ||
      what === "everything" && OLDEST <= format && format < FORMAT
    ) {
      found = new Verification(db, disk, what, problems, onProgress, format, folder).run();
    } else if (format > 0 && format < FORMAT) found = { ...none, problems, olderFormat: format };
    else {
      const reason = `The database has format ${format}; this version reads formats 1 to ${
        Math.max(FORMAT, THIN_FORMAT)
      }`;
      found = { ...none, problems: [reason, ...problems] };
    }
  } catch (thrown) {
    // SQLite cannot even report the format of a badly damaged database.
    found = { ...none, problems: [...problems, `The database ${DATABASE}: ${reasonOf(thrown)}`] };
  } finally {
    read?.[Symbol.dispose]();
  }
  return read?.isTorn() ? verified(folder, given, what, onProgress) : found;
}

function damagedPages(disk: Disk): string[] {
  using guard = new DatabaseGuard(disk);
  try {
    return [...guard.damage()].slice(0, PROBLEMS_MAX);
  } catch (thrown) {
    return [reasonOf(thrown)];
  }
}

/** A file's counts as its row states them, and as counted: links to it, names in it, and subdirectories. */
interface Found extends Pick<NodeRow, "nlink" | "size"> {
  readonly isDirectory: boolean;
  readonly foldersSaid: number;
  links: number;
  names: number;
  folders: number;
  parent: number;
}

class Verification {
  readonly #files = new Map<number, Found>();
  readonly #chunks: ChunkReader;
  /** Chunks that were checked. */
  readonly #seen = new Set<string>();
  readonly #absent = new Set<string>();
  readonly #rows: ChunkRows;
  readonly #thinProblems: string[] = [];
  #bytes = 0;
  #names = 0;
  #absentOfCurrent = 0;

  constructor(
    readonly db: DatabaseSync,
    readonly disk: Disk,
    readonly what: "everything" | Rows,
    readonly problems: string[],
    readonly onProgress: OnProgress | undefined,
    readonly format: number,
    folder: string,
  ) {
    const key = metaOf(this.db, "key") as Uint8Array | undefined;
    this.#rows = new ChunkRows(db);
    this.#chunks = new ChunkReader({
      packs: new Packs(disk, PACKS),
      index: this.#rows,
      key: key ?? new Uint8Array(32),
      external: key && new ExternalReader(db, folder, key),
    });
  }

  run(): Verified {
    const check = () => {
      new DocumentsCheck(
        this.db,
        this.#chunks,
        (text) => this.#problem(text),
        () => this.#reportProgress(),
      ).run();
    };
    const documents = () => this.#attempt("The documents", check);
    const isOlder = this.format < SAME_TABLES;
    const parts = this.what === "documents" ? [documents] : [
      () => this.#database(),
      () => this.#nodes(),
      () => this.#edges(),
      () => this.#counts(),
      () => this.#xattrs("xattr"),
      () => this.#xattrs("xattr_past"),
      () => this.#past(),
      ...isOlder ? [] : [() => this.#tree()],
      ...isOlder || this.what === "rows but documents" ? [] : [documents],
      ...isOlder ? [] : [() => this.#journal()],
      () => this.#log(),
    ];
    // SQLite aborts a table scan at a corrupt page, so each part is attempted separately.
    for (const part of parts) this.#attempt(`The database ${DATABASE}`, part);
    this.#chunks.packs.close();
    return {
      files: this.#files.size,
      names: this.#names,
      chunks: this.#seen.size,
      bytes: this.#bytes,
      absent: this.#absent.size,
      ...this.format === THIN_FORMAT && { absentOfCurrent: this.#absentOfCurrent },
      ...isOlder ? { olderFormat: this.format } : {},
      problems: this.problems,
      ...this.#thinProblems.length > 0 && { thinProblems: this.#thinProblems },
    };
  }

  /** Checks the log records that are still needed: unapplied operations, and unsettled writes. */
  #log(): void {
    if (this.what !== "everything") return;
    using log = new LogReader(this.disk, LOG);
    const { first } = this.db.prepare("SELECT min(number) AS first FROM unsettled").get() as {
      first: number | null;
    };
    const from = Math.min(first ?? Infinity, Number(metaOf(this.db, "applied") ?? 0) + 1);
    const { synced } = log;
    // An unsynced record may be unfinished: its process was killed, or a node is writing it now.
    const onDamage = ({ first, last, segment, offset }: LogDamage) => {
      if (first > synced) return;
      this.#problem(
        `Operations ${first} to ${last} are damaged in segment ${segment} of ${LOG}, at ${offset}`,
      );
    };
    for (const _ of log.records(from, { to: synced, onDamage }));
  }

  #journal(): void {
    for (const { message } of checkJournal(this.db)) this.#problem(message);
  }

  #database(): void {
    for (const row of this.db.prepare("PRAGMA integrity_check(100)").all()) {
      const said = String(Object.values(row)[0]);
      if (said !== "ok") this.#problem(`The database ${DATABASE}: ${said}`);
    }
  }

  #nodes(): void {
    for (const { ino, data } of rowsOf<NodeData>(this.db, "SELECT ino, data FROM node")) {
      this.#attempt(`file ${ino}`, () => {
        const row = unpackNode(ino, data);
        const { nlink, size, folders: foldersSaid, mode } = row;
        const isDirectory = (mode & S.IFMT) === S.IFDIR;
        const found = { links: ino === ROOT_INO ? 1 : 0, names: 0, folders: 0, parent: 0 };
        this.#files.set(ino, { isDirectory, nlink, size, foldersSaid, ...found });
        this.#content(row, `file ${ino}`);
      });
    }
    this.#absentOfCurrent = this.#absent.size;
    if (!this.#files.has(ROOT_INO)) this.#problem("There is no root directory");
  }

  #edges(): void {
    for (const edge of rowsOf<EdgeData>(this.db, "SELECT eid, parent, name, ino, sum FROM edge")) {
      const { parent, ino } = edge;
      this.#names++;
      const what = this.#edgeSum(edge);
      const dir = this.#files.get(parent);
      const file = this.#files.get(ino);
      if (dir === undefined) this.#problem(`${what}: directory ${parent} is missing`);
      else if (!dir.isDirectory) this.#problem(`${what}: file ${parent} is not a directory`);
      else dir.names++;
      if (file === undefined) this.#problem(`${what}: it refers to file ${ino}, which is missing`);
      else {
        file.links++;
        file.parent = parent;
        if (dir !== undefined && file.isDirectory) dir.folders++;
      }
    }
  }

  #counts(): void {
    const orphans = new Set(
      (this.db.prepare("SELECT ino FROM orphan").all() as { ino: number }[]).map(({ ino }) => ino),
    );
    for (const [ino, { isDirectory, nlink, size, foldersSaid, links, names, folders }] of this.#files) {
      if (nlink !== links) this.#problem(`File ${ino} has ${links} names, but its link count is ${nlink}`);
      if (links === 0 && !orphans.has(ino)) {
        this.#problem(`File ${ino} has no name, and is not marked as held open`);
      }
      if (!isDirectory) continue;
      if (size !== names) this.#problem(`Directory ${ino} has ${names} names, but its size is ${size}`);
      if (foldersSaid !== folders) {
        this.#problem(`Directory ${ino} has ${folders} folders, but its folder count is ${foldersSaid}`);
      }
      if (links > 1) this.#problem(`Directory ${ino} has ${links} names`);
      else if (links === 1 && !this.#isReachable(ino, orphans)) {
        this.#problem(`Directory ${ino} is not below the root`);
      }
    }
  }

  #isReachable(ino: number, orphans: ReadonlySet<number>): boolean {
    let at = ino;
    for (let depth = 0; depth <= this.#files.size; depth++) {
      if (at === ROOT_INO || orphans.has(at)) return true;
      at = this.#files.get(at)?.parent ?? 0;
      if (at === 0) return false;
    }
    return false;
  }

  #xattrs(table: "xattr" | "xattr_past"): void {
    const rows = this.db.prepare(`SELECT ino, name, value, sum FROM ${table}`).iterate();
    for (const { ino, name, value, sum } of rows as Iterable<XattrData>) {
      const what = `Attribute ${JSON.stringify(name)} of file ${ino}`;
      if (xattrSum(ino, name, value) !== sum) this.#problem(`${what} does not match its checksum`);
      if (table === "xattr" && !this.#files.has(ino)) this.#problem(`${what}: the file is missing`);
    }
  }

  #past(): void {
    for (const { ino, data } of rowsOf<NodeData>(this.db, "SELECT ino, data FROM node_past")) {
      const what = `A past version of file ${ino}`;
      this.#attempt(what, () => this.#content(unpackNode(ino, data), what));
    }
    const edges = this.db.prepare("SELECT eid, parent, name, ino, sum FROM edge_past").iterate();
    for (const edge of edges as Iterable<EdgeData>) this.#edgeSum(edge);
  }

  /** Checks the merged tree's rows. A damaged one would make the volume refuse the next change. */
  #tree(): void {
    const nodes = this.db.prepare("SELECT id, data FROM tree_node").iterate();
    for (const { id, data } of nodes as Iterable<{ id: NodeId; data: Uint8Array }>) {
      this.#attempt("The tree", () => unpackTreeNode(id, undefined, data));
    }
    const edges = this.db.prepare("SELECT node, slot, parent, name, data FROM tree_edge").iterate();
    for (const edge of edges as Iterable<TreeEdgeColumns>) {
      this.#attempt("The tree", () => unpackTreeEdge(edge));
    }
  }

  #edgeSum({ eid, parent, name, ino, sum }: EdgeData): string {
    const what = `Name ${JSON.stringify(name)} in directory ${parent}`;
    if (edgeSum(eid, parent, name, ino) !== sum) this.#problem(`${what} does not match its checksum`);
    return what;
  }

  #content({ content, size, mode }: NodeRow, what: string): void {
    if ((mode & S.IFMT) !== S.IFREG) return;
    const descriptor = content === null ? undefined : decodeDescriptor(content);
    if ((descriptor?.size ?? 0) !== size) {
      this.#problem(`${what} has ${size} bytes, but its contents have ${descriptor?.size ?? 0}`);
    }
    if (descriptor !== undefined && this.what === "everything") this.#chunksOf(descriptor, what);
  }

  #chunksOf(descriptor: Descriptor, what: string): void {
    for (const id of this.#chunks.ids(descriptor)) {
      const key = String.fromCharCode(...id);
      if (this.#seen.has(key) || this.#absent.has(key)) continue;
      if (this.#chunks.isAbsent(id)) {
        this.#absent.add(key);
        continue;
      }
      this.#seen.add(key);
      const count = this.problems.length;
      this.#attempt(what, () => this.#bytes += this.#chunks.chunk(id).byteLength);
      const location = this.problems.length > count ? this.#rows.find(id) : undefined;
      if (location && isExternal(location)) this.#thinProblems.push(this.problems[count]);
    }
  }

  #attempt(what: string, act: () => unknown): void {
    this.#reportProgress();
    try {
      act();
    } catch (thrown) {
      this.#problem(`${what}: ${reasonOf(thrown)}`);
    }
  }

  #reportProgress(): void {
    this.onProgress?.({ files: this.#files.size, bytes: this.#bytes });
  }

  #problem(text: string): void {
    // Every chunk of a thin folder's file fails with the same words.
    if (this.problems.length < PROBLEMS_MAX && this.problems.at(-1) !== text) this.problems.push(text);
  }
}

interface NodeData {
  readonly ino: number;
  readonly data: Uint8Array;
}

type EdgeData = Named & { readonly sum: number };

interface XattrData {
  readonly ino: number;
  readonly name: string;
  readonly value: Uint8Array;
  readonly sum: number;
}
