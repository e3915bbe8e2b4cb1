import { S } from "../../9p/qid.ts";
import { type IndexWriter, ROOT_INO, type SqliteTreeIndex } from "../store/mod.ts";
import { type EdgeRow, lostName, type NodeId, parseVersionId, ROOT, versionId } from "../tree/mod.ts";
import { parseFileId } from "./file_id.ts";

/** A file that is shown under a conflict name. Paths start at the volume's root. */
export interface Conflict {
  readonly path: string;
  /** The path of the file that it lost against. */
  readonly of: string;
  /** Whether the conflict was over contents or over the name. */
  readonly lost: "contents" | "name";
  /** The author that wrote it. */
  readonly by: string;
  /** The names of the machines that wrote this file and the winner, if known. */
  readonly node?: string;
  readonly ofNode?: string;
  /** When it was written, in seconds since 1970. */
  readonly sec: number;
  readonly size: number;
}

/** With more conflicts than this, `changes` reports none. */
const TOLD_MAX = 1000;

/** Lists the conflict files of a volume. */
export class ConflictFiles {
  readonly #index: IndexWriter;
  readonly #tree: SqliteTreeIndex;
  /** The conflicts at the last call of `changes`, by node, slot and version. */
  #known: Map<string, Pick<Conflict, "path" | "of">> | undefined;

  readonly #nodeNames: () => ReadonlyMap<string, string>;

  /** `nodeNames` returns the machine name of each author. */
  constructor(index: IndexWriter, tree: SqliteTreeIndex, nodeNames: () => ReadonlyMap<string, string>) {
    this.#nodeNames = nodeNames;
    this.#index = index;
    this.#tree = tree;
  }

  all(): Conflict[] {
    const names = this.#nodeNames();
    return this.#tree.allConflicts().flatMap((row) => this.#conflictOf(row, names) ?? [])
      .sort((a, b) => a.path < b.path ? -1 : 1);
  }

  /**
   * Like `all`, plus files whose conflict name became permanent, because they were written to or the winner
   * gave up its name. Only their names identify them, so this scans all names.
   */
  withNamed(): Conflict[] {
    const known = this.all();
    const paths = new Set(known.map(({ path }) => path));
    const names = this.#nodeNames();
    const named = Array.from(this.#index.named("*.conflict-*"), (edge) => this.#namedAt(edge, names) ?? [])
      .flat();
    return [...known, ...named.filter(({ path }) => !paths.has(path))].sort((a, b) =>
      a.path < b.path ? -1 : 1
    );
  }

  /** The conflicts that appeared and disappeared since the last call. The first call reports none. */
  changes(): {
    readonly came: Pick<Conflict, "path" | "of">[];
    readonly went: Pick<Conflict, "path" | "of">[];
  } {
    const before = this.#known;
    const count = this.#tree.countConflicts();
    const nothing = { came: [], went: [] };
    if (count === 0 && before?.size === 0 || count > TOLD_MAX) return nothing;
    const now = new Map<string, Pick<Conflict, "path" | "of">>();
    for (const row of this.#tree.allConflicts()) {
      const conflict = this.#conflictOf(row);
      if (conflict) {
        now.set(`${row.node} ${row.slot} ${row.version ? versionId(row.version.stamp) : ""}`, conflict);
      }
    }
    this.#known = now;
    if (before === undefined) return nothing;
    return {
      came: [...now].flatMap(([key, conflict]) => before.has(key) ? [] : [conflict]),
      went: [...before].flatMap(([key, conflict]) => now.has(key) ? [] : [conflict]),
    };
  }

  #conflictOf(row: EdgeRow, names?: ReadonlyMap<string, string>): Conflict | undefined {
    const { shown, version, node } = row;
    const folder = shown && this.#pathOf(shown.parent);
    if (shown === undefined || folder === undefined) return undefined;
    const { content, attributes } = this.#tree.node(node) ?? {};
    const held = version ?? content;
    return {
      path: `${folder}/${shown.name}`,
      of: `${folder}/${row.name}`,
      lost: version ? "contents" : "name",
      by: version?.stamp.author ?? row.author,
      ...names && this.#writers(names, this.#inoOf(shown.parent)!, shown.name, row.name),
      sec: (held?.mtime ?? attributes?.mtime)?.sec ?? 0,
      size: held?.size ?? 0,
    };
  }

  /** Undefined for a name that is not a conflict name, for a directory, and for an unreachable file. */
  #namedAt(
    { parent, name, ino }: { readonly parent: number; readonly name: string; readonly ino: number },
    names: ReadonlyMap<string, string>,
  ):
    | Conflict
    | undefined {
    const lost = lostName(name);
    if (lost === undefined) return undefined;
    const row = this.#index.node(ino);
    const id = this.#index.id(ino);
    const folder = this.#index.pathOf(parent);
    if (row === undefined || id === undefined || folder === undefined) return undefined;
    if ((row.mode & S.IFMT) === S.IFDIR) return undefined;
    const node = id as NodeId;
    const held = this.#tree.node(node)?.content;
    return {
      path: `${folder}/${name}`,
      of: `${folder}/${lost}`,
      lost: "name",
      by: held?.stamp.author ?? this.#tree.edges(node)[0]?.author ?? "",
      ...this.#writers(names, parent, name, lost),
      sec: row.mtime.sec,
      size: row.size,
    };
  }

  #writers(names: ReadonlyMap<string, string>, folder: number, name: string, of: string) {
    const writerOf = (name: string) => {
      const file = this.#index.edge(folder, name)?.ino;
      if (file === undefined) return undefined;
      // The latest commits of an SQLite database are in its log.
      const log = this.#index.edge(folder, `${name}-wal`)?.ino;
      const ino = log !== undefined && this.#index.node(log)?.size ? log : file;
      // Rows that older releases stored have no author.
      const { node, version } = parseFileId(this.#index.id(ino) ?? "") ?? {};
      const stamp = version ? parseVersionId(version) : node && this.#tree.node(node)?.content?.stamp;
      return names.get(this.#index.node(ino)?.author ?? stamp?.author ?? "");
    };
    return { node: writerOf(name), ofNode: writerOf(of) };
  }

  #inoOf(node: NodeId): number | undefined {
    return node === ROOT ? ROOT_INO : this.#index.inoOf(node);
  }

  #pathOf(node: NodeId): string | undefined {
    return this.#index.pathOf(this.#inoOf(node));
  }
}
