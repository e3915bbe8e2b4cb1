import { Buffer } from "node:buffer";
import { S } from "../../9p/qid.ts";
import {
  type EdgeFound,
  type IndexWriter,
  isDirectory,
  type NodeRow,
  sameAttributes,
  sameBytes,
  sameTime,
} from "../store/mod.ts";
import {
  type Attributes,
  creatorOf,
  type EdgeRow,
  type NodeId,
  type NodeRow as TreeNode,
  ROOT,
  type TreeIndex,
  type Updated,
  type Version,
} from "../tree/mod.ts";
import { FLAGS_XATTR, flagsOf, modeOf } from "./attributes.ts";
import { fileId, nodeOf, orphanId } from "./file_id.ts";

export interface ReconcileOptions {
  readonly index: IndexWriter;
  readonly tree: TreeIndex;
  /** Allocates an inode number for a new file. */
  readonly nextIno: () => number;
  /** The version number for changed files, higher than all existing ones. */
  readonly version: number;
  /** Whether a client holds the file open, so that it must outlive its last name. */
  readonly isHeld: (ino: number) => boolean;
  /** Open files that keep their contents: their names go to new files. */
  readonly detached?: ReadonlySet<number>;
  /** Deletes a file that has no name and is not held. */
  readonly forget: (ino: number) => void;
}

const utf8 = new TextEncoder();
/**
 * A pass that meets stale index rows queues them for another pass. Each pass leaves fewer, so this limit only
 * catches a bug.
 */
const PASSES_MAX = 100;

/**
 * Makes the index show exactly what the tree shows, for these nodes and all that appear or disappear with
 * them. Runs in the open transaction, in time proportional to the changes. Returns the changed inode numbers.
 *
 * 1. A directory appears or disappears with all its entries. A directory that is merged into another passes
 *    its inode number on, if that one has none.
 * 2. Stale names are removed before any is added, since two files may have swapped names.
 * 3. Files are created or updated, and names are added.
 * 4. Files without a name are deleted, unless a client holds them.
 */
export function reconcile(options: ReconcileOptions, nodes: Iterable<NodeId>): Set<number> {
  const changed = new Set<number>();
  let left = new Set(nodes);
  for (let passes = 0; left.size > 0; passes++) {
    if (passes > PASSES_MAX) throw new Error(`The index cannot be made to show ${[...left].slice(0, 3)}`);
    left = new Pass(options, left, changed).run();
  }
  return changed;
}

/** The nodes that these updates changed. */
export function nodesOf(updates: Iterable<Updated>): Set<NodeId> {
  const nodes = new Set<NodeId>();
  for (const { rows } of updates) {
    for (const { id } of rows.nodes) nodes.add(id);
    for (const id of rows.forgotten) nodes.add(id);
    for (const { node } of rows.edges) nodes.add(node);
    for (const { node } of rows.removed) nodes.add(node);
  }
  return nodes;
}

/** A file as the tree shows it. */
interface Wanted {
  readonly id: string;
  readonly row: TreeNode;
  readonly attributes: Attributes;
  readonly version: Version | undefined;
  readonly names: { readonly parent: NodeId; readonly name: string }[];
}

class Pass {
  readonly #options: ReconcileOptions;
  readonly #nodes: Set<NodeId>;
  readonly #changed: Set<number>;
  readonly #edges = new Map<NodeId, readonly EdgeRow[]>();
  /** Caches `#isThere`. */
  readonly #there = new Map<NodeId, boolean>([[ROOT, true]]);
  readonly #wanted = new Map<string, Wanted>();
  /** Files that lost names, or have none yet. */
  readonly #nameless = new Set<number>();
  readonly #again = new Set<NodeId>();

  constructor(options: ReconcileOptions, nodes: Set<NodeId>, changed: Set<number>) {
    this.#options = options;
    this.#nodes = nodes;
    this.#changed = changed;
  }

  /** Returns the nodes that need another pass. */
  run(): Set<NodeId> {
    for (const node of this.#nodes) this.#gather(node);
    for (const node of this.#nodes) this.#passInode(node);
    for (const node of this.#nodes) this.#want(node);
    for (const node of this.#nodes) this.#removeStaleNames(node);
    for (const wanted of this.#wanted.values()) this.#createOrUpdate(wanted);
    for (const wanted of this.#wanted.values()) this.#addNames(wanted);
    this.#dropNameless();
    return this.#again;
  }

  /** Adds the nodes that appear or disappear together with this one. */
  #gather(node: NodeId): void {
    const { index, tree } = this.#options;
    const ino = this.#inoOf(node);
    const was = ino !== undefined && isDirectory(index.node(ino)!);
    const is = this.#isThere(node);
    const alias = was && !is ? tree.node(node)?.alias : undefined;
    if (alias !== undefined) this.#nodes.add(alias);
    if (was && !is) {
      for (const inside of index.inside(ino)) {
        const child = nodeOf(index, inside);
        if (child !== undefined) this.#nodes.add(child);
      }
    } else if (is && !was) {
      for (const member of [node, ...tree.aliases(node)]) {
        for (const row of tree.inside(member)) this.#nodes.add(row.node);
      }
    }
  }

  #passInode(node: NodeId): void {
    const { index, tree } = this.#options;
    const ino = this.#inoOf(node);
    if (ino === undefined || !isDirectory(index.node(ino)!)) return;
    const alias = tree.node(node)?.alias;
    if (alias === undefined || !this.#isThere(alias) || this.#inoOf(alias) !== undefined) return;
    this.#freeId(alias);
    index.setId(ino, alias);
    this.#changed.add(ino);
  }

  #want(node: NodeId): void {
    const row = this.#options.tree.node(node);
    const attributes = row?.attributes;
    if (row === undefined || attributes === undefined) return;
    if (node === ROOT) {
      this.#wanted.set(ROOT, { id: ROOT, row, attributes, version: undefined, names: [] });
      return;
    }
    for (const { version, shown } of this.#edgesOf(node)) {
      if (shown === undefined || !this.#isThere(shown.parent)) continue;
      const id = fileId(node, version);
      const known = this.#wanted.get(id);
      if (known !== undefined) known.names.push(shown);
      else this.#wanted.set(id, { id, row, attributes, version, names: [shown] });
    }
  }

  #removeStaleNames(node: NodeId): void {
    const { index } = this.#options;
    for (const id of [node, ...index.joinedIds(node)]) {
      const ino = this.#inoOf(id);
      if (ino === undefined || id === ROOT) continue;
      const wanted = this.#wanted.get(id);
      const fits = wanted !== undefined && isSame(index.node(ino)!, wanted.attributes) &&
        !this.#options.detached?.has(ino);
      const names = fits ? wanted.names : [];
      for (const edge of index.namesOf(ino)) {
        const stays = names.some(({ parent, name }) =>
          name === edge.name && this.#inoOf(parent) === edge.parent
        );
        if (!stays) this.#takeName(edge.parent, edge);
      }
      // A detached file, or one of another kind, gives up its id to a new file.
      if (wanted !== undefined && !fits) index.setId(ino, orphanId(id, ino));
    }
  }

  #takeName(parent: number, edge: EdgeFound): void {
    const { index } = this.#options;
    index.removeEdge(parent, edge);
    const row = index.change(edge.ino);
    if (row === undefined) return;
    row.nlink--;
    this.#nameless.add(edge.ino);
    this.#changed.add(edge.ino);
    this.#touch(parent, -1, row);
  }

  #createOrUpdate(wanted: Wanted): void {
    const { index } = this.#options;
    let ino = this.#inoOf(wanted.id);
    const isNew = ino === undefined;
    if (ino === undefined) {
      this.#freeId(wanted.id);
      ino = this.#make(wanted);
    } else this.#update(index.node(ino)!, wanted);
    if (isNew && wanted.row.xattrs.size === 0) return;
    const xattrs = new Map(wanted.row.xattrs);
    xattrs.delete(FLAGS_XATTR);
    const before = index.xattrs(ino);
    if (sameAttributes(before, xattrs)) return;
    this.#changed.add(ino);
    for (const name of before.keys()) if (!xattrs.has(name)) index.setXattr(ino, name, null);
    for (const [name, value] of xattrs) {
      const old = before.get(name);
      if (old === undefined || Buffer.compare(old, value) !== 0) index.setXattr(ino, name, value);
    }
  }

  #make(wanted: Wanted): number {
    const { index, nextIno, version } = this.#options;
    const ino = nextIno();
    const { target, rdev, ctime } = wanted.attributes;
    const fields = fieldsOf(wanted);
    index.addNode({
      ino,
      ...fields,
      muid: fields.uid,
      nlink: 0,
      folders: 0,
      rdev,
      target,
      version,
      btime: ctime,
      ...wanted.attributes.kind === "symlink" ? { size: utf8.encode(target).byteLength } : {},
    }, wanted.id);
    this.#nameless.add(ino);
    this.#changed.add(ino);
    return ino;
  }

  #update(row: NodeRow, wanted: Wanted): void {
    const { index, version } = this.#options;
    const { content, size, author, ...fields } = fieldsOf(wanted);
    const isFile = wanted.attributes.kind === "file";
    const isWritten = isFile && (row.size !== size || !sameBytes(row.content, content));
    const isOther = row.mode !== fields.mode || row.uid !== fields.uid || row.gid !== fields.gid ||
      row.flags !== fields.flags || !sameTime(row.atime, fields.atime) ||
      !sameTime(row.mtime, fields.mtime) ||
      !sameTime(row.ctime, fields.ctime);
    if (!isOther && !isWritten) return;
    this.#changed.add(row.ino);
    if (isWritten) Object.assign(index.changeVersion(row.ino)!, { content, size, author, muid: fields.uid });
    Object.assign(index.change(row.ino)!, fields, { version });
  }

  #addNames({ id, names }: Wanted): void {
    const { index } = this.#options;
    const ino = this.#inoOf(id)!;
    for (const { parent, name } of names) {
      const dir = this.#inoOf(parent);
      if (dir === undefined) {
        this.#again.add(parent);
        continue;
      }
      const there = index.edge(dir, name);
      if (there?.ino === ino) continue;
      if (there !== undefined) {
        this.#takeName(dir, there);
        const loser = nodeOf(index, there.ino);
        if (loser !== undefined) this.#again.add(loser);
      }
      index.addEdge(dir, { eid: index.nextEid(), name, ino });
      const row = index.change(ino)!;
      row.nlink++;
      this.#changed.add(ino);
      this.#touch(dir, 1, row);
    }
  }

  #dropNameless(): void {
    const { index, isHeld, forget } = this.#options;
    for (const ino of this.#nameless) {
      const row = index.node(ino);
      if (row === undefined || row.nlink > 0) continue;
      if (isHeld(ino)) index.addOrphan(ino);
      else forget(ino);
    }
  }

  #touch(parent: number, names: number, row: NodeRow): void {
    const dir = this.#options.index.change(parent);
    if (dir === undefined) return;
    this.#changed.add(parent);
    dir.size += names;
    if (isDirectory(row)) dir.folders += names;
    dir.version = this.#options.version;
  }

  /** Frees an id for a new file. A client that holds the old, unlinked file keeps it. */
  #freeId(id: string): void {
    const { index } = this.#options;
    const ino = index.inoOf(id);
    if (ino !== undefined) index.setId(ino, orphanId(id, ino));
  }

  /** The file's inode number, if it has a name or is about to get one. */
  #inoOf(id: string): number | undefined {
    const { index } = this.#options;
    const ino = index.inoOf(id);
    if (ino === undefined || this.#nameless.has(ino)) return ino;
    return (index.node(ino)?.nlink ?? 0) > 0 ? ino : undefined;
  }

  /** Whether the node is a directory that is reachable from the root. */
  #isThere(node: NodeId): boolean {
    const known = this.#there.get(node);
    if (known !== undefined) return known;
    // Iterate, since a tree may be deeper than the call stack.
    const way: NodeId[] = [];
    let isThere: boolean | undefined;
    for (let at = node; isThere === undefined; isThere = this.#there.get(at)) {
      way.push(at);
      // Marking it first ends the loop even if damaged rows form a cycle.
      this.#there.set(at, false);
      const above = this.#above(at);
      if (above === undefined) break;
      at = above;
    }
    for (const each of way) this.#there.set(each, isThere ?? false);
    return isThere ?? false;
  }

  /** A shown directory's parent; undefined for any other node. */
  #above(node: NodeId): NodeId | undefined {
    const shown = this.#edgesOf(node).find((row) => row.directory && row.version === undefined && row.shown)
      ?.shown;
    return shown && this.#options.tree.node(node)?.attributes ? shown.parent : undefined;
  }

  #edgesOf(node: NodeId): readonly EdgeRow[] {
    return this.#edges.getOrInsertComputed(node, () => this.#options.tree.edges(node));
  }
}

/** The fields of an index row, as the tree has them. */
function fieldsOf({ row, attributes, version }: Wanted) {
  const { uid, gid, atime, mtime, ctime } = attributes;
  const held = version ?? (attributes.kind === "file" ? row.content : undefined);
  const size = held?.size ?? 0;
  return {
    mode: modeOf(attributes),
    uid,
    gid,
    flags: flagsOf(row.xattrs),
    atime,
    ctime,
    size,
    mtime: version?.mtime ?? mtime,
    content: size === 0 ? null : held!.descriptor,
    author: held?.stamp.author ?? creatorOf(row.id),
  };
}

/** Whether the row matches in the attributes that never change: kind, target and device. */
function isSame(row: NodeRow, attributes: Attributes): boolean {
  return (row.mode & S.IFMT) === (modeOf(attributes) & S.IFMT) && row.target === attributes.target &&
    row.rdev === attributes.rdev;
}
