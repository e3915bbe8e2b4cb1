import { Buffer } from "node:buffer";
import type { DatabaseSync, StatementSync } from "node:sqlite";
import { S } from "../../9p/qid.ts";
import type { Timestamp } from "../../9p/mod.ts";
import { Errno, errnoOf } from "../../os/mod.ts";
import { automerge } from "../automerge/mod.ts";
import {
  type NodeRow,
  ROOT_INO,
  SqliteTreeIndex,
  statementsOf,
  StoredDocuments,
  treeRecords,
  unpackNode,
} from "../store/mod.ts";
import {
  type DocId,
  isOnlyIn,
  MERGE_BYTES_MAX,
  type Merger,
  type NodeId,
  ROOT,
  type ShownNode,
  shownTree,
  type Version,
} from "../tree/mod.ts";
import { fileId, FLAGS_XATTR, flagsOf } from "../directories/mod.ts";
import { bytesOf, mergedText } from "../contents/mod.ts";
import type { ChunkReader } from "../chunks/mod.ts";

const NOTHING = new Uint8Array(0);

/**
 * Compares the tree that the documents show with the index. Nearly every file has all its records in one
 * document, and for those only the name is kept in memory. The tree's rows say which files these are; if
 * another document mentions one anyway, that is reported.
 */
export class DocumentsCheck {
  readonly #sql: Record<keyof typeof SQL, StatementSync>;
  readonly #unsettled: ReadonlySet<number>;
  readonly #withXattrs: ReadonlySet<number>;
  /** The node that was looked up last. */
  #found: Found | undefined;

  constructor(
    readonly db: DatabaseSync,
    readonly chunks: ChunkReader,
    readonly problem: (text: string) => void,
    readonly onFile: () => void,
  ) {
    this.#sql = statementsOf(db, SQL);
    const numbers = (sql: "unsettled" | "withXattrs") =>
      new Set((this.#sql[sql].all() as { ino: number }[]).map(({ ino }) => ino));
    this.#unsettled = numbers("unsettled");
    // Most files have none.
    this.#withXattrs = numbers("withXattrs");
  }

  run(): void {
    const documents = new StoredDocuments(this.db, automerge);
    const tree = new SqliteTreeIndex(this.db);
    try {
      const shown = shownTree(documents.all(), this.#merger(tree), {
        isWhole: (node, doc) => this.#isWhole(node, doc),
        take: (node) => {
          this.onFile();
          // Skip orphans: an open file without a name is local, whatever the documents say about its former
          // node.
          if (this.#found?.row?.nlink) this.#compare(node, undefined, this.#found.row);
        },
        again: (node) => tree.node(node),
      });
      for (const { doc, key, reason } of shown.problems) {
        this.problem(`Document ${doc}, key ${key}: ${reason}`);
      }
      let names = 0;
      const directories = new Map<number, NodeId | undefined>();
      for (const edge of this.#sql.edges.iterate() as Iterable<EdgeData>) {
        const { parent, name, ino, id } = edge;
        names++;
        if (!directories.has(parent)) directories.set(parent, this.#idOf(parent));
        const dir = directories.get(parent);
        const entry = dir && shown.directories.get(dir)?.get(name);
        const what = `Name ${JSON.stringify(name)} in directory ${parent}`;
        if (entry === undefined) this.problem(`${what} is missing in the documents`);
        else if (fileId(entry.node, entry.version) !== id) {
          this.problem(`${what}: in the documents it is ${fileId(entry.node, entry.version)}`);
        } else if (shown.nodes.has(entry.node)) {
          this.#compare(shown.nodes.get(entry.node)!, entry.version, this.#rowOf(ino));
        }
      }
      this.#compare(shown.nodes.get(ROOT), undefined, this.#rowOf(ROOT_INO));
      const inDocuments = shown.directories.values().reduce((sum, { size }) => sum + size, 0);
      if (inDocuments === names) return;
      this.problem(`The documents show ${inDocuments} names and the index has ${names}`);
      for (const [dir, entries] of shown.directories) {
        for (const [name, { node, version }] of entries) {
          if (this.#sql.hasName.get(dir, name) !== undefined) continue;
          this.problem(
            `The index does not have name ${JSON.stringify(name)} of ${fileId(node, version)} in ${dir}`,
          );
        }
      }
    } finally {
      documents.free();
    }
  }

  #isWhole(node: NodeId, doc: DocId): boolean {
    const found = this.#sql.node.get(node) as { tree: Uint8Array } & FileData | undefined;
    if (found === undefined) return false;
    this.#found = { node, row: rowIn(found) };
    try {
      return isOnlyIn(treeRecords(node, found.tree), doc);
    } catch {
      // The check of the tree's rows reports a damaged one.
      return false;
    }
  }

  /** Only the index holds the result of a text merge, so this merges again and compares. */
  #merger(tree: SqliteTreeIndex): Merger {
    return (request) => {
      // A clone has the result's row even if contents are absent or damaged, and the check of the chunks counts those.
      const stored = tree.node(request.node);
      if (stored?.isMerged && stored.content) {
        const texts = [stored.content, request.base, ...request.sides];
        const { size, descriptor } = stored.content;
        if (texts.some((text) => text && this.#isUnreadable(text))) return { size, descriptor };
      }
      const merged = mergedText(request, this.chunks);
      if (merged === undefined) return "unmergeable";
      const found = this.#found?.node === request.node ? this.#found.row : this.#rowOfNode(request.node);
      const { size, content } = found ?? { size: 0, content: null };
      const descriptor = content ?? NOTHING;
      const isSame = size === merged.byteLength &&
        Buffer.compare(merged, bytesOf(this.chunks, { size, descriptor })) === 0;
      return { size: merged.byteLength, descriptor: isSame ? descriptor : NOTHING };
    };
  }

  #isUnreadable(text: Pick<Version, "size" | "descriptor">): boolean {
    try {
      // Larger ones are no sides of a merge, and need not fit the memory.
      if (text.size <= MERGE_BYTES_MAX) bytesOf(this.chunks, text);
      return false;
    } catch (thrown) {
      if (errnoOf(thrown) !== Errno.EIO) throw thrown;
      return true;
    }
  }

  #idOf(ino: number): NodeId | undefined {
    return (this.#sql.file.get(ino) as { id: NodeId } | undefined)?.id;
  }

  #rowOf(ino: number): NodeRow | undefined {
    return rowIn(this.#sql.file.get(ino) as FileData | undefined);
  }

  #rowOfNode(node: NodeId): NodeRow | undefined {
    return rowIn(this.#sql.fileOf.get(node) as FileData | undefined);
  }

  #compare(node: ShownNode | undefined, version: Version | undefined, row: NodeRow | undefined): void {
    if (row === undefined || node?.attributes === undefined) return;
    const { ino } = row;
    const { mode, uid, gid, target, mtime, atime } = node.attributes;
    const tell = (what: string, shown: unknown, indexed: unknown) =>
      this.problem(`File ${ino} has ${what} ${shown} in the documents and ${indexed} in the index`);
    const differs = (what: string, shown: unknown, indexed: unknown) => {
      if (shown !== indexed) tell(what, shown, indexed);
    };
    // Compare before formatting: in a large volume, formatting equal times would take most of the run.
    const differsTime = (what: string, shown: Timestamp, indexed: Timestamp) => {
      if (shown.sec === indexed.sec && shown.nsec === indexed.nsec) return;
      tell(what, `${shown.sec}.${shown.nsec}`, `${indexed.sec}.${indexed.nsec}`);
    };
    differs("mode", mode, row.mode & 0o7777);
    differs("owner", uid, row.uid);
    differs("group", gid, row.gid);
    differs("target", target, row.target);
    differs("flags", flagsOf(node.xattrs), row.flags);
    differsTime("time of access", atime, row.atime);
    const xattrs = [...node.xattrs].filter(([name]) => name !== FLAGS_XATTR);
    const indexed = this.#xattrsOf(ino);
    if (xattrs.length + indexed.length > 0) differs("attributes", textOf(xattrs), textOf(indexed));
    // The documents get an unsettled file's changes only when it is settled.
    if (this.#unsettled.has(ino)) return;
    differsTime("time", version?.mtime ?? mtime, row.mtime);
    differsTime("time of the last change", node.attributes.ctime, row.ctime);
    if ((row.mode & S.IFMT) !== S.IFREG) return;
    const content = version ?? node.content;
    differs("size", content?.size ?? 0, row.size);
    const descriptors = [content?.descriptor ?? NOTHING, row.content ?? NOTHING];
    if (Buffer.compare(descriptors[0], descriptors[1]) !== 0) {
      tell("contents", descriptors[0].join(), descriptors[1].join());
    }
  }

  #xattrsOf(ino: number): [string, Uint8Array][] {
    if (!this.#withXattrs.has(ino)) return [];
    const rows = this.#sql.xattrs.all(ino) as { name: string; value: Uint8Array }[];
    return rows.map(({ name, value }) => [name, value]);
  }
}

interface Found {
  readonly node: NodeId;
  readonly row: NodeRow | undefined;
}

/** The fields are null if the tree's node has no file in the index. */
interface FileData {
  readonly ino: number | null;
  readonly data: Uint8Array | null;
}

interface EdgeData {
  readonly parent: number;
  readonly name: string;
  readonly ino: number;
  readonly id: string | null;
}

/** Also undefined for a damaged row, which the check of the rows reports. */
function rowIn(found: FileData | undefined): NodeRow | undefined {
  if (found === undefined || found.ino === null) return undefined;
  try {
    return unpackNode(found.ino, found.data!);
  } catch {
    return undefined;
  }
}

/** Formats extended attributes, sorted by name. */
function textOf(xattrs: readonly (readonly [string, Uint8Array])[]): string {
  return xattrs.map(([name, value]) => `${JSON.stringify(name)}=${[...value]}`).sort().join();
}

const SQL = {
  unsettled: "SELECT ino FROM unsettled",
  withXattrs: "SELECT DISTINCT ino FROM xattr",
  xattrs: "SELECT name, value FROM xattr WHERE ino = ?",
  node:
    "SELECT tree_node.data AS tree, node.ino, node.data FROM tree_node LEFT JOIN node ON node.id = tree_node.id " +
    "WHERE tree_node.id = ?",
  file: "SELECT ino, id, data FROM node WHERE ino = ?",
  fileOf: "SELECT ino, data FROM node WHERE id = ?",
  edges: "SELECT edge.parent, edge.name, edge.ino, node.id FROM edge LEFT JOIN node ON node.ino = edge.ino",
  hasName: "SELECT 1 FROM edge JOIN node ON node.ino = edge.parent WHERE node.id = ? AND edge.name = ?",
} as const;
