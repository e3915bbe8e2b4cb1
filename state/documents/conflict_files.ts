import { S } from "../../9p/mod.ts";
import type { IndexWriter, SqliteTreeIndex } from "../store/mod.ts";
import { type EdgeRow, lostName, type NodeId, parseVersionId, ROOT, versionId } from "../tree/mod.ts";
import { parseFileId } from "./file_id.ts";
import { folderPath } from "./folder_path.ts";

/** A file that is shown under a conflict name. Paths are from the root of the volume on. */
export interface Conflict {
  readonly path: string;
  /** What it lost against. */
  readonly of: string;
  /** It lost its contents, or its name. */
  readonly lost: "contents" | "name";
  /** The incarnation of the copy that wrote it. */
  readonly by: string;
  /** The names of the nodes that wrote it and the file that it lost against, where they are known. */
  readonly node?: string;
  readonly ofNode?: string;
  /** When it was written, seconds since 1970. */
  readonly sec: number;
  readonly size: number;
}

/** With more of them, nobody is told of each that comes and goes. */
const TOLD_MAX = 1000;
const ROOT_INO = 1;

/** The conflict files of a volume. */
export class Conflicts {
  readonly #index: IndexWriter;
  readonly #tree: SqliteTreeIndex;
  /** Those that there were, by what tells them apart. */
  #known: Map<string, Pick<Conflict, "path" | "of">> | undefined;

  readonly #nodeNames: () => ReadonlyMap<string, string>;

  /** `nodeNames`: by author. */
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
   * The same, and files that have a conflict name for their own: those that lost a name which changed hands since, or were written to. That name alone tells of them, so
   * it takes a look at each that there is.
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

  /** Those that came and went since the last time it was asked; none the first time. */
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

  /** Undefined for another name, for what is no file, and for what is nowhere. */
  #namedAt(
    { parent, name, ino }: { readonly parent: number; readonly name: string; readonly ino: number },
    names: ReadonlyMap<string, string>,
  ):
    | Conflict
    | undefined {
    const lost = lostName(name);
    if (lost === undefined) return undefined;
    const [row, id, folder] = [this.#index.node(ino), this.#index.id(ino), folderPath(this.#index, parent)];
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
      const ino = this.#index.edge(folder, name)?.ino;
      if (ino === undefined) return undefined;
      // Rows of older releases have no author.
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
    return folderPath(this.#index, this.#inoOf(node));
  }
}
