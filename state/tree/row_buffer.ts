import { compareBytes, compareStamps, compareTimes, isSameContent, type NodeId } from "../entries/mod.ts";
import { edgeKeyOf, MemoryIndex, sameEdge } from "./memory_index.ts";
import type { EdgeKey, EdgeRow, NodeRow, RowChanges, TreeIndex } from "./rows.ts";

export type Stored = Pick<
  TreeIndex,
  "node" | "edges" | "conflicts" | "aliases" | "named" | "inside" | "displaced"
>;

/** The limit of each read cache, since one update may touch every file of a volume. */
const REMEMBERED_MAX = 16_384;

/** An overlay on the index: it collects the rows that an update changes, to be written all at once. */
export class RowBuffer {
  readonly #index: Stored;
  readonly #changed = new MemoryIndex();
  /** The original edge rows of each node whose rows were copied into the overlay. */
  readonly #before = new Map<NodeId, readonly EdgeRow[]>();
  readonly #nodes = new Set<NodeId>();

  constructor(index: Stored) {
    this.#index = index;
  }

  node(id: NodeId): NodeRow | undefined {
    return this.#nodes.has(id) ? this.#changed.node(id) : this.#index.node(id);
  }

  setNode(row: NodeRow): void {
    this.#nodes.add(row.id);
    this.#changed.setNode(row);
  }

  edges(node: NodeId): readonly EdgeRow[] {
    return this.#before.has(node) ? this.#changed.edges(node) : this.#index.edges(node);
  }

  setEdge(row: EdgeRow): void {
    this.#takeOver(row.node);
    this.#changed.setEdge(row);
  }

  removeEdge(row: EdgeRow): void {
    this.#takeOver(row.node);
    this.#changed.removeEdge(edgeKeyOf(row));
  }

  named(parent: NodeId, name: string): EdgeRow[] {
    return this.#both(this.#index.named(parent, name), this.#changed.named(parent, name));
  }

  inside(parent: NodeId): EdgeRow[] {
    return this.#both(this.#index.inside(parent), this.#changed.inside(parent));
  }

  conflicts(parent: NodeId): EdgeRow[] {
    return this.#both(this.#index.conflicts(parent), this.#changed.conflicts(parent));
  }

  aliases(node: NodeId): NodeId[] {
    const changed = this.#changed.aliases(node);
    const others = this.#index.aliases(node);
    return others.length === 0 ? [...changed] : [...others.filter((id) => !this.#nodes.has(id)), ...changed];
  }

  displaced(): NodeId[] {
    return [...this.#index.displaced().filter((id) => !this.#before.has(id)), ...this.#changed.displaced()];
  }

  /** The changes to write, without the rows that ended as they began. */
  changes(): RowChanges {
    const changed = [...this.#nodes].map((id) => this.#changed.node(id) as NodeRow);
    const isForgotten = (row: NodeRow) => isEmpty(row) && this.edges(row.id).length === 0;
    const forgotten = changed.filter(isForgotten).map(({ id }) => id);
    const nodes = changed.filter((row) => row !== this.#index.node(row.id) && !isForgotten(row));
    const edges: EdgeRow[] = [];
    const removed: EdgeKey[] = [];
    for (const [node, before] of this.#before) {
      const after = this.#changed.edges(node);
      for (const row of after) if (!before.some((old) => sameRow(old, row))) edges.push(row);
      for (const old of before) {
        const key = edgeKeyOf(old);
        if (!after.some((row) => sameEdge(edgeKeyOf(row), key))) removed.push(key);
      }
    }
    return { nodes, forgotten, edges, removed };
  }

  #takeOver(node: NodeId): void {
    if (this.#before.has(node)) return;
    const rows = this.#index.edges(node);
    this.#before.set(node, rows);
    for (const row of rows) this.#changed.setEdge(row);
  }

  #both(before: Iterable<EdgeRow>, changed: Iterable<EdgeRow>): EdgeRow[] {
    const rows = [...changed];
    for (const row of before) if (!this.#before.has(row.node)) rows.push(row);
    return rows;
  }
}

/** Reads each row once, for as long as the index does not change: an update asks for the same rows many times. */
export function rememberedRows(index: TreeIndex): Stored {
  const node = remembering((id: NodeId) => index.node(id));
  // A new directory has no row yet, and one question tells that none of its names has.
  const isBlank = remembering((parent: NodeId) => !node(parent) && [...index.inside(parent)].length === 0);
  const named = remembering((key: string) => {
    const cut = key.indexOf("/");
    return [...index.named(key.slice(0, cut) as NodeId, key.slice(cut + 1))];
  });
  return {
    node,
    edges: remembering((node: NodeId) => index.edges(node)),
    conflicts: remembering((parent: NodeId) => index.conflicts(parent)),
    aliases: remembering((node: NodeId) => index.aliases(node)),
    named: (parent, name) => isBlank(parent) ? [] : named(`${parent}/${name}`),
    inside: (parent) => index.inside(parent),
    displaced: () => index.displaced(),
  };
}

function remembering<K, T>(read: (id: K) => T): (id: K) => T {
  const known = new Map<K, T>();
  return (id) => {
    const before = known.get(id);
    if (before !== undefined || known.has(id)) return before as T;
    if (known.size >= REMEMBERED_MAX) known.clear();
    const found = read(id);
    known.set(id, found);
    return found;
  };
}

function isEmpty({ records, shows, alias, touched }: NodeRow): boolean {
  return records === "" && shows === 0 && alias === undefined && touched === undefined;
}

export function sameRow(a: EdgeRow, b: EdgeRow): boolean {
  return a === b ||
    a.node === b.node && a.slot === b.slot && a.parent === b.parent && a.name === b.name &&
      a.counter === b.counter && a.author === b.author && a.directory === b.directory &&
      a.removed === b.removed &&
      a.displaced === b.displaced && a.alive === b.alive && a.conflict === b.conflict &&
      a.shown?.parent === b.shown?.parent && a.shown?.name === b.shown?.name &&
      sameVersion(a.version, b.version) && sameStored(a.saved, b.saved);
}

function sameStored(a: EdgeRow["saved"], b: EdgeRow["saved"]): boolean {
  return a === b || a !== undefined && b !== undefined && isSameContent(a, b);
}

/**
 * Compares every field, not only the stamp: a faulty replica can give two contents one stamp, and the rows
 * must still be right.
 */
function sameVersion(a: EdgeRow["version"], b: EdgeRow["version"]): boolean {
  return a === b ||
    a !== undefined && b !== undefined && compareStamps(a.stamp, b.stamp) === 0 && a.size === b.size &&
      a.text === b.text && compareTimes(a.mtime, b.mtime) === 0 &&
      compareBytes(a.descriptor, b.descriptor) === 0;
}
