import type { DatabaseSync, StatementSync } from "node:sqlite";
import { openSqlite } from "../../../lib/sqlite.ts";
import { S } from "../../../9p/qid.ts";
import {
  CHUNK_MAX,
  chunkIds,
  ChunkReader,
  decodeDescriptor,
  type Descriptor,
  EMPTY,
  isSameId,
  List,
  Packs,
} from "../../../state/chunks/mod.ts";
import { readingDisk } from "../../../state/disk/mod.ts";
import { DATABASE, PACKS } from "../../../state/guard/mod.ts";
import {
  ChangeReader,
  checkEdge,
  ChunkRows,
  isPartName,
  KEPT,
  metaOf,
  type NodeRow,
  ownAuthor,
  PastReader,
  ROOT_INO,
  rowsOf,
  statementsOf,
  unpackKept,
} from "../../../state/store/mod.ts";
import { GROWING_XATTR } from "../../../state/store/growing_mark.ts";
import { type NotedPurge, notedPurges } from "../../../state/store/noted_purges.ts";
import { UNFINISHED_XATTR, unpackNote, versionTag } from "../../../state/store/unfinished_copies.ts";
import { keyOf, type OpenVault, partsOf, type StoredChunks } from "../objects/mod.ts";
import { type Entry, isFolder, isGrowing } from "./entry.ts";

const NO_XATTRS: ReadonlyMap<string, Uint8Array> = new Map();

interface Name {
  readonly name: string;
  readonly ino: number;
  /** The transaction that added the name. */
  readonly since: number;
}

/** A frozen view of a replica's index and history, which may be open elsewhere. `seq` always names the tree after that transaction. */
export class ReplicaTree implements Disposable {
  readonly #db: DatabaseSync;
  readonly #sql: Record<keyof typeof SQL, StatementSync>;
  readonly #changes: ChangeReader;
  readonly #chunks: ChunkReader;
  readonly #hasXattrs: boolean;
  #written: { readonly after: number; readonly bySeq: Map<number, { ino: number }[]> } | undefined;
  /** The files that have ever had the attribute of an unfinished copy. */
  #noted: number[] | undefined;
  readonly past: PastReader;
  readonly seq: number;
  readonly chunkKey: Uint8Array;
  readonly incarnation: string;
  readonly author: string;

  constructor(folder: string) {
    const db = this.#db = openSqlite(`${folder}/${DATABASE}`, { readOnly: true });
    using undone = new DisposableStack();
    undone.defer(() => db.close());
    db.exec("PRAGMA busy_timeout = 10000; BEGIN");
    this.seq = Number(metaOf(db, "seq"));
    this.chunkKey = metaOf(db, "key") as Uint8Array;
    this.incarnation = (metaOf(db, "incarnation") as Uint8Array).toHex();
    this.author = ownAuthor({ meta: () => Uint8Array.fromHex(this.incarnation) });
    this.#sql = statementsOf(db, SQL);
    this.past = new PastReader(db);
    this.#changes = new ChangeReader(db);
    this.#hasXattrs = this.#sql.anyXattr.get() !== undefined;
    const packs = new Packs(readingDisk(folder), PACKS);
    this.#chunks = new ChunkReader({ packs, index: new ChunkRows(db), key: this.chunkKey });
    undone.move();
  }

  /** The transactions whose trees history has whole, in order. `node` is empty where the writer is no longer known. */
  moments(): { seq: number; time: number; node: string }[] {
    const { from, points } = unpackKept(metaOf(this.#db, KEPT) as Uint8Array | undefined);
    const kept = new Set(points);
    const nodes = new Map(this.#sql.writers.all().map(({ seq, name }) => [seq, name as string | null]));
    return [...rowsOf<{ seq: number; time: number }>(this.#db, "SELECT seq, time FROM moment ORDER BY seq")]
      .filter(({ seq }) => seq >= from || kept.has(seq))
      .map(({ seq, time }) => ({ seq, time, node: nodes.get(seq) ?? "" }));
  }

  /** Seconds since 1970. */
  timeAt(seq: number): number {
    return this.#sql.time.get(seq)?.time as number ?? 0;
  }

  purges(): NotedPurge[] {
    return notedPurges(this.#db);
  }

  /** The files whose rows were written after `from`, up to `to`. A folder's row is written when it gains or loses a name. */
  changedFiles(from: number, to: number): Set<number> {
    const inos = new Set<number>();
    if (from === to) return inos;
    // The query reads the whole table, so its result serves all later ranges.
    if (this.#written === undefined || from < this.#written.after) {
      const rows = this.#sql.written.all({ from }) as { ino: number; since: number }[];
      this.#written = { after: from, bySeq: Map.groupBy(rows, ({ since }) => since) };
    }
    for (let seq = from + 1; seq <= to; seq++) {
      for (const { ino } of this.#written.bySeq.get(seq) ?? []) inos.add(ino);
    }
    return inos;
  }

  /** A folder's names, without those of unfinished uploads. */
  names(parent: number, seq: number): Name[] {
    const rows = this.#sql.names.all({ parent, seq }) as unknown as (Name & { eid: number; sum: number })[];
    for (const { eid, name, ino, sum } of rows) checkEdge({ eid, parent, name, ino, sum });
    return rows.filter(({ name }) => !isPartName(name));
  }

  /** The unfinished copies that are newer than their files, by the paths of those files. */
  unfinishedCopies(seq: number): Map<string, number> {
    const copies = new Map<string, number>();
    this.#noted ??= this.#sql.noted.all({ name: UNFINISHED_XATTR }).map(({ ino }) => ino as number);
    for (const ino of this.#noted) {
      for (const { parent, name } of this.#changes.namesOf(ino, seq)) {
        const note = unpackNote(name, this.past.xattrs(ino, seq).get(UNFINISHED_XATTR));
        if (note === undefined || (this.past.node(ino, seq)!.mode & S.IFMT) !== S.IFREG) continue;
        const file = this.past.edge(parent, note.name, seq);
        if (versionTag(file && this.past.node(file.ino, seq)) !== note.after) continue;
        for (const folder of this.#folderPaths(parent, seq, new Map())) {
          copies.set(`${folder}/${note.name}`, ino);
        }
      }
    }
    return copies;
  }

  /** The paths of the present files that are marked as still being written. */
  growingFiles(): string[] {
    const folders = new Map<number, string[]>();
    return (this.#sql.withXattr.all(GROWING_XATTR) as { ino: number }[]).flatMap(({ ino }) => {
      const node = this.past.node(ino, this.seq);
      return node && isGrowing(this.entryOf(node, this.seq)) ? this.pathsOf(ino, this.seq, folders) : [];
    });
  }

  /** `folders` caches the paths of folders for one `seq`. */
  pathsOf(ino: number, seq: number, folders: Map<number, string[]>): string[] {
    if (ino === ROOT_INO) return [""];
    return this.#namesOf(ino, seq).flatMap(({ parent, name }) =>
      this.#folderPaths(parent, seq, folders).map((folder) => `${folder}/${name}`)
    );
  }

  /** A folder has at most one path. Folders can be nested too deeply for recursion. */
  #folderPaths(ino: number, seq: number, folders: Map<number, string[]>): string[] {
    const climbed: { ino: number; name: string }[] = [];
    while (ino !== ROOT_INO && !folders.has(ino)) {
      // This also ends a cycle in a damaged index.
      folders.set(ino, []);
      const [edge] = this.#namesOf(ino, seq);
      if (edge === undefined) return [];
      climbed.push({ ino, name: edge.name });
      ino = edge.parent;
    }
    let paths = ino === ROOT_INO ? [""] : folders.get(ino)!;
    for (const folder of climbed.reverse()) {
      paths = paths.map((path) => `${path}/${folder.name}`);
      folders.set(folder.ino, paths);
    }
    return paths;
  }

  #namesOf(ino: number, seq: number): { parent: number; name: string }[] {
    return this.#changes.namesOf(ino, seq).filter(({ name }) => !isPartName(name));
  }

  inoAt(path: string, seq: number): number | undefined {
    let ino: number | undefined = ROOT_INO;
    for (const name of path.split("/").slice(1)) ino &&= this.past.edge(ino, name, seq)?.ino;
    return ino;
  }

  entryOf(node: NodeRow, seq: number): Entry {
    const { ino, mode, mtime, uid, gid, rdev, target } = node;
    const size = (mode & S.IFMT) === S.IFREG ? node.size : 0;
    const link = node.nlink > 1 && !isFolder(node) ? String(this.#sql.id.get(ino)?.id ?? ino) : "";
    const xattrs = this.#hasXattrs ? this.past.xattrs(ino, seq) : NO_XATTRS;
    return {
      mode,
      size,
      content: size > 0 ? node.content : null,
      mtime,
      uid,
      gid,
      rdev,
      target,
      link,
      xattrs,
    };
  }

  /** Undefined if the replica lacks the chunk, has it damaged, or has moved it since the view began. */
  chunk(id: Uint8Array): Uint8Array | undefined {
    try {
      return this.#chunks.chunk(id);
    } catch {
      return undefined;
    }
  }

  /** Whether a file of the same size has these contents. It needs only their lists, which a thin replica has too. */
  equals(content: Uint8Array | null, read: (start: number, size: number) => Uint8Array): boolean {
    const idOf = chunkIds(this.chunkKey);
    const isEqual = ({ id, depth, size }: Descriptor, start: number): boolean => {
      if (id === undefined) {
        for (let at = 0; at < size; at += CHUNK_MAX) {
          if (read(start + at, Math.min(CHUNK_MAX, size - at)).some((byte) => byte !== 0)) return false;
        }
        return true;
      }
      if (depth === 0) return size <= CHUNK_MAX && isSameId(idOf(read(start, size)), id);
      const bytes = this.chunk(id);
      if (bytes === undefined) return false;
      const list = new List(bytes.slice(), size);
      for (let i = 0; i < list.count; i++) {
        const part = { id: list.id(i), depth: depth - 1, size: list.ends[i] - list.start(i) };
        if (!isEqual(part, start + list.start(i))) return false;
      }
      return true;
    };
    return isEqual(content ? decodeDescriptor(content) : EMPTY, 0);
  }

  /** Whether the vault lacks a chunk of the contents, as far as the replica's lists tell. */
  isLackingIn(stored: StoredChunks, content: Uint8Array): boolean {
    const entered = new Set<string>();
    for (const pieces = [decodeDescriptor(content)]; pieces.length > 0;) {
      const { id, depth, size } = pieces.pop()!;
      if (id === undefined) continue;
      if (!stored.has(id)) return true;
      const list = depth > 0 && !entered.has(keyOf(id)) && this.chunk(id);
      if (!list) continue;
      entered.add(keyOf(id));
      pieces.push(...partsOf(list.slice(), { depth, size }));
    }
    return false;
  }

  /**
   * Gives the vault those chunks of the contents that it lacks and the replica has. These are few: texts that the replica merged
   * itself, which are in no record, and files that were written after the records had left. `pass` gets chunks that are
   * not in the packs. Returns false if a chunk could not be had.
   */
  async upload(
    contents: Iterable<Uint8Array>,
    vault: OpenVault,
    pass?: (ids: Uint8Array[]) => Promise<readonly (Uint8Array | undefined)[]>,
  ): Promise<boolean> {
    let isWhole = true;
    const entered = new Set<string>();
    for (const content of contents) {
      const stored = await vault.chunks();
      for (const pieces = [decodeDescriptor(content)]; pieces.length > 0;) {
        const { id, depth, size } = pieces.pop()!;
        if (id === undefined || depth > 0 && entered.has(keyOf(id))) continue;
        const isStored = stored.has(id);
        if (isStored && depth === 0) continue;
        const bytes = this.chunk(id) ?? (await pass?.([id]))?.[0];
        isWhole &&= isStored || bytes !== undefined;
        // Nobody has this version whole, and asking for each of its other chunks would take long.
        if (bytes === undefined && pass) break;
        if (bytes === undefined) continue;
        if (depth > 0) {
          entered.add(keyOf(id));
          pieces.push(...partsOf(bytes, { depth, size }).reverse());
        }
        if (isStored) continue;
        stored.add(id, bytes);
        await vault.flush();
      }
    }
    return isWhole;
  }

  [Symbol.dispose](): void {
    this.#chunks.close();
    this.#db.close();
  }
}

const SQL = {
  anyXattr: "SELECT 1 FROM xattr UNION ALL SELECT 1 FROM xattr_past LIMIT 1",
  noted: "SELECT ino FROM xattr WHERE name = :name UNION SELECT ino FROM xattr_past WHERE name = :name",
  withXattr: "SELECT ino FROM xattr WHERE name = ?",
  id: "SELECT id FROM node WHERE ino = ?",
  time: "SELECT time FROM moment WHERE seq <= ? ORDER BY seq DESC LIMIT 1",
  writers: "SELECT seq, name FROM journal JOIN author USING (author) JOIN copy ON copy.key = author.key",
  written: "SELECT ino, since FROM node WHERE since > :from UNION ALL " +
    "SELECT ino, since FROM node_past WHERE until > :from AND since > :from",
  names: "SELECT eid, name, ino, since, sum FROM edge WHERE parent = :parent AND since <= :seq UNION ALL " +
    "SELECT eid, name, ino, since, sum FROM edge_past WHERE parent = :parent AND since <= :seq AND until > :seq",
} as const;
