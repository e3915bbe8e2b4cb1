import {
  type AttributesRecord,
  type Author,
  type Base,
  creatorOf,
  type DocId,
  type Documents,
  type Edge,
  type Facts,
  type Key,
  keyOf,
  type NodeId,
  NUMBER_MAX,
  packAttributes,
  packEdge,
  Packer,
  packVersion,
  parseKey,
  placeFor,
  readFacts,
  type Slot,
  type Stamp,
  unpackEntryLocations,
  type Version,
  versionId,
} from "../../entries/mod.ts";
import { type Changes, OpenBatch } from "./open_batch.ts";
import type { TreeIndex } from "../rows.ts";
import type { Merger } from "../node_state.ts";
import { rememberedRows, type Stored } from "../row_buffer.ts";
import { type Updated, View } from "../view.ts";

/** A node's state within the open batch. */
export interface BatchNode {
  readonly home: DocId;
  attributes: AttributesRecord;
  /** The batch has written the node's contents. */
  isWritten: boolean;
  /** The ancestors of those contents. */
  bases?: readonly Base[];
}

/** A node that the open batch created, with its creating edge. */
export interface CreatedNode extends BatchNode {
  readonly edge: Edge;
}

export interface KeyWriterOptions {
  readonly documents: Documents;
  readonly index: TreeIndex;
  readonly merge: Merger;
  /** The incarnation that this replica writes as. */
  readonly author: Author;
  /** The last value of `KeyWriter.clock`. It must never go back, or two versions would share an id. */
  readonly clock: number;
  /** The number of the last record of this author. */
  readonly number: number;
}

const NO_ROWS = { nodes: [], forgotten: [], edges: [], removed: [] };

/**
 * Writes keys into documents at once, as part of the open batch, and updates the index lazily, when an
 * operation has to read the result. Further changes to a node that the batch has cached need no index update.
 */
export class KeyWriter {
  readonly documents: Documents;
  readonly index: TreeIndex;
  readonly author: Author;
  readonly #view: View;
  #clock: number;
  readonly #batch: OpenBatch;
  /** Keys set since the last index update. */
  #dirty = new Map<DocId, Set<Key>>();
  readonly #dirtyNodes = new Set<NodeId>();
  /** The dirty nodes that are removed files, and whose removal affects no other name. */
  readonly #removed = new Set<NodeId>();
  #updates: Updated[] = [];
  /** Nodes that this batch made and that the index does not know yet. */
  readonly #created = new Map<NodeId, CreatedNode>();
  /**
   * Nodes that were looked up, with this batch's changes applied. They can change again without an index
   * update.
   */
  readonly #known = new Map<NodeId, BatchNode>();
  /** Caches the last directory that `isPlainDirectory` accepted, until the index changes. */
  #plain: NodeId | undefined;
  #rows: Stored | undefined;

  constructor({ documents, index, merge, author, clock, number }: KeyWriterOptions) {
    this.documents = documents;
    this.index = index;
    this.author = author;
    this.#clock = clock;
    this.#batch = new OpenBatch(documents, author, number + 1);
    this.#view = new View(index, (id) => documents.get(id), merge);
  }

  /** The Lamport clock: the highest time used or seen. */
  get clock(): number {
    return this.#clock;
  }

  /** The index, for rows that the next update will need too. They are kept until then. */
  get rows(): Stored {
    return this.#rows ??= rememberedRows(this.index);
  }

  /** Advances the clock and returns a fresh stamp. */
  stamp(): Stamp {
    this.#clock = Math.min(this.#clock + 1, NUMBER_MAX);
    return this.lastStamp();
  }

  /** Moves the clock forward to this time, if it is behind. */
  advanceClock(at: number): void {
    this.#clock = Math.max(this.#clock, Math.min(at, NUMBER_MAX));
  }

  /** A stamp at the current time, without advancing the clock. */
  lastStamp(): Stamp {
    return { at: this.#clock, author: this.author };
  }

  /** Applies all keys set so far to the index. */
  updateIndex(): void {
    this.#known.clear();
    this.#plain = undefined;
    const rows = this.#rows;
    this.#rows = undefined;
    if (this.#dirty.size === 0) return;
    const updated = this.#view.update(this.#dirty, [], rows);
    this.#dirty = new Map();
    this.#dirtyNodes.clear();
    this.#removed.clear();
    this.#created.clear();
    this.#updates.push(updated);
    this.#clock = Math.max(this.#clock, updated.newest);
  }

  /** Updates the index if it is stale for this node. */
  updateIndexFor(node: NodeId): void {
    if (this.#dirtyNodes.has(node)) this.updateIndex();
  }

  /**
   * Updates the index, unless the only pending changes are plain removals of other files. So `rm -r` takes
   * one update, not one for each file.
   */
  updateIndexForUnlink(node: NodeId): void {
    if (this.#dirtyNodes.size > this.#removed.size || this.#dirtyNodes.has(node)) this.updateIndex();
  }

  /** Whether the index shows a directory with no tombstone, no aliases and no conflict files. */
  isPlainDirectory(node: NodeId): boolean {
    if (node === this.#plain) return true;
    const { index } = this;
    const isPlain = index.conflicts(node).length === 0 && index.aliases(node).length === 0 &&
      index.edges(node).every(({ removed }) => !removed);
    if (isPlain) this.#plain = node;
    return isPlain;
  }

  /** Notes that the node was just removed, and that the index is still right about all other names. */
  noteRemoved(node: NodeId): void {
    this.#removed.add(node);
  }

  /** Recomputes nodes whose text merge was waiting for contents that have now arrived. */
  refresh(nodes: Iterable<NodeId>): Updated {
    this.updateIndex();
    return this.#view.update(new Map(), nodes);
  }

  /** Ends the batch. Returns the contents of its records, and its changes to the shown tree. */
  commit(): { readonly records: readonly Changes[]; readonly updates: readonly Updated[] } {
    this.updateIndex();
    const records = this.#batch.commit();
    const updates = this.#updates;
    this.#updates = [];
    return { records, updates };
  }

  /** Whether nothing was set since the last commit. */
  get isEmpty(): boolean {
    return this.#batch.isEmpty;
  }

  /** Skips a record number, which a record without changes has used. Call it between batches. */
  passRecord(): void {
    this.#batch.passRecord();
  }

  /**
   * Commits documents that other replicas' writes changed, after `markDirty` was called for each key. Returns
   * the changes to the shown tree.
   */
  commitReceived(changed: Iterable<DocId>): Updated {
    for (const id of changed) this.documents.get(id)?.commit();
    this.updateIndex();
    return this.#updates.pop() ?? { rows: NO_ROWS, problems: [], newest: 0 };
  }

  /** Notes a changed key for the next index update. */
  markDirty(doc: DocId, key: Key, node: NodeId | undefined = parseKey(key)?.node): void {
    this.#dirty.getOrInsertComputed(doc, () => new Set()).add(key);
    if (node === undefined) return;
    this.#dirtyNodes.add(node);
    this.#removed.delete(node);
  }

  set(doc: DocId, key: Key, payload: Uint8Array | undefined, node: NodeId): void {
    this.#batch.set(doc, key, payload, node, this.#created.has(node));
    this.markDirty(doc, key, node);
  }

  put(doc: DocId, node: NodeId, part: string, payload: Uint8Array): void {
    this.set(doc, keyOf(node, part), payload, node);
  }

  putAttributes(node: NodeId, home: DocId, record: AttributesRecord): void {
    const packer = new Packer();
    packAttributes(packer, record, creatorOf(node));
    this.put(home, node, "m", packer.take());
  }

  putEdge(doc: DocId, node: NodeId, slot: Slot, edge: Edge): void {
    this.put(doc, node, slot === "" ? "e" : "e:" + slot, packEdge(edge, node));
  }

  putLost(home: DocId, node: NodeId, version: Version): void {
    this.put(home, node, "l:" + versionId(version.stamp), packVersion(version, node));
  }

  /** The document in which a new name of a directory belongs. */
  placeFor(directory: NodeId, name: string): DocId {
    return placeFor(directory, name, (doc) => this.documents.keysIn(doc));
  }

  noteCreated(node: NodeId, made: CreatedNode): void {
    this.#created.set(node, made);
  }

  /** Undefined unless the batch created the node since the last index update. */
  created(node: NodeId): CreatedNode | undefined {
    return this.#created.get(node);
  }

  /** A node's home and attributes; undefined for an unknown node. */
  lookUp(node: NodeId): BatchNode | undefined {
    const known = this.#known.get(node);
    if (known) return known;
    this.updateIndexFor(node);
    const { home, attributes } = this.factsOf(node);
    if (!home || !attributes) return undefined;
    const found = { home, attributes, isWritten: false };
    this.#known.set(node, found);
    return found;
  }

  /** Reads a node's entries from the documents that the index lists for it. */
  factsOf(node: NodeId): Facts {
    const locations = unpackEntryLocations((this.#rows ?? this.index).node(node)?.records ?? "");
    return readFacts(node, locations, (doc) => this.documents.get(doc));
  }
}
