import { Buffer } from "node:buffer";
import type { IndexWriter, SqliteTreeIndex } from "../store/mod.ts";
import type { EdgeRow, NodeId, Updated, Version } from "../tree/mod.ts";

type Shown = NonNullable<EdgeRow["shown"]>;

/**
 * Finds the nodes whose index rows may differ from the tree after a transaction. An operation changes the
 * index literally, but with conflicts it can have side effects in the tree: a file's conflict files move with
 * it, and a displaced directory may return to where it was moved.
 */
export class AffectedNodes {
  readonly #tree: SqliteTreeIndex;
  readonly #index: IndexWriter;
  /** The names that operations added, and the nodes that lost names. */
  readonly #added = new Map<NodeId, Shown[]>();
  readonly #lostNames = new Set<NodeId>();
  /**
   * Nodes to compare in any case. Includes the parents of those names, whose times must match what other
   * replicas read from the documents.
   */
  readonly #toCompare = new Set<NodeId>();
  /** The nodes with conflict files, loaded on first use. */
  #conflicted: Set<NodeId> | undefined;

  constructor(tree: SqliteTreeIndex, index: IndexWriter) {
    this.#tree = tree;
    this.#index = index;
  }

  /** An operation adds this name, to both the index and the tree. */
  addedName(node: NodeId, parent: NodeId, name: string): void {
    this.#toCompare.add(parent);
    this.#added.getOrInsert(node, []).push({ parent, name });
  }

  /** An operation removes this name, from both the index and the tree. */
  removedName(node: NodeId, parent: NodeId, name: string): void {
    this.#toCompare.add(parent);
    this.#lostNames.add(node);
    const given = this.#added.get(node);
    const at = given?.findIndex((other) => other.parent === parent && other.name === name) ?? -1;
    if (at >= 0) given!.splice(at, 1);
  }

  /** An operation may have changed the node in a way that the index does not show. */
  compare(node: NodeId): void {
    this.#toCompare.add(node);
  }

  /** The nodes whose index rows may differ from the tree. Call it after a transaction's last operation. */
  beyond(updates: readonly Updated[]): Set<NodeId> {
    const beyond = new Set(this.#toCompare);
    const before = this.#conflicted ??= new Set(this.#tree.conflicted());
    let areOthers = false;
    for (const { rows } of updates) {
      for (const row of rows.edges) {
        if (row.version) areOthers = true;
        if (!isContended(row) && this.#isDone(row)) continue;
        beyond.add(row.node);
        // Only one of several merged directories is shown, but each affects the times of the parent.
        beyond.add(row.shown?.parent ?? row.parent);
      }
      for (const { node, version } of rows.removed) {
        if (version) areOthers = true;
        if (version || !this.#lostNames.has(node)) beyond.add(node);
      }
      // Conflict files have the attributes of their file.
      if (before.size > 0) { for (const { id } of rows.nodes) if (before.has(id)) beyond.add(id); }
    }
    // A revived file can show different contents once it is made permanent.
    for (const { rows } of updates) {
      for (const { id, attributes, content, nlink } of rows.nodes) {
        if (attributes?.kind === "file" && nlink > 0 && !this.#hasContent(id, content)) beyond.add(id);
      }
    }
    this.#clear();
    if (areOthers) this.#conflicted = undefined;
    return beyond;
  }

  /** Call after remote changes, which may have changed the set of nodes with conflict files. */
  forget(): void {
    this.#clear();
    this.#conflicted = undefined;
  }

  #clear(): void {
    this.#added.clear();
    this.#lostNames.clear();
    this.#toCompare.clear();
  }

  /** Whether the index has these contents for the node. */
  #hasContent(node: NodeId, content: Version | undefined): boolean {
    const ino = this.#index.inoOf(node);
    const row = ino === undefined ? undefined : this.#index.node(ino);
    const size = content?.size ?? 0;
    return row !== undefined && row.size === size &&
      (size === 0 || Buffer.compare(row.content!, content!.descriptor) === 0);
  }

  /** Whether an operation has already made the index show this row. */
  #isDone({ node, shown }: EdgeRow): boolean {
    if (!shown) return this.#lostNames.has(node);
    const { parent, name } = shown;
    return this.#added.get(node)?.some((given) => given.parent === parent && given.name === name) ?? false;
  }
}

/** Whether a merge rule affects the row: a conflict, or a displaced or revived directory. */
function isContended({ version, conflict, displaced, directory, removed, alive }: EdgeRow): boolean {
  return version !== undefined || conflict || displaced || directory && removed && alive;
}
