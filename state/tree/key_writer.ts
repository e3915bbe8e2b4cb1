import {
  type AttributesRecord,
  type Author,
  type Base,
  creatorOf,
  type DocId,
  type Documents,
  type Edge,
  type Facts,
  FactsReader,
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
  type Slot,
  type Stamp,
  unpackRecords,
  type Version,
  versionId,
} from "../entries/mod.ts";
import { type Changes, OpenBatch } from "./open_batch.ts";
import type { TreeIndex } from "./rows.ts";
import type { Merger } from "./standing.ts";
import { type Updated, View } from "./view.ts";

/** A node as the open batch has it. */
export interface Known {
  readonly home: DocId;
  attributes: AttributesRecord;
  /** The batch gave it contents. */
  isWritten: boolean;
  /** What these were made from. */
  bases?: readonly Base[];
}

/** One that the batch made, and the edge that it was made with. */
export interface Made extends Known {
  readonly edge: Edge;
}

export interface KeyWriterOptions {
  readonly documents: Documents;
  readonly index: TreeIndex;
  readonly merge: Merger;
  /** The incarnation of this store. */
  readonly author: Author;
  /** The clock as `clock` last said; it must never go back, or two versions would have one name. */
  readonly clock: number;
  /** The number of the last record of this author. */
  readonly number: number;
}

const NO_ROWS = { nodes: [], forgotten: [], edges: [], removed: [] };

/**
 * Sets keys of documents at once, as part of the open batch, and brings the index up to date with them when somebody has to see what became of it. What the batch did to a
 * node can be added to without that.
 */
export class KeyWriter {
  readonly documents: Documents;
  readonly index: TreeIndex;
  readonly author: Author;
  readonly #view: View;
  #clock: number;
  readonly #batch: OpenBatch;
  /** Keys that were set since the index was last brought up to date. */
  #dirty = new Map<DocId, Set<Key>>();
  readonly #dirtyNodes = new Set<NodeId>();
  /** Of these, files that were removed in a way that changes nothing for others. */
  readonly #removed = new Set<NodeId>();
  #updates: Updated[] = [];
  /** Nodes that this batch made and that the index does not know yet. */
  readonly #made = new Map<NodeId, Made>();
  /** Nodes that were looked up, with what this batch has set since: they can be set again without bringing the index up to date. */
  readonly #known = new Map<NodeId, Known>();
  /** The directory that was last found to be plain, until the index changes. */
  #plain: NodeId | undefined;

  constructor({ documents, index, merge, author, clock, number }: KeyWriterOptions) {
    this.documents = documents;
    this.index = index;
    this.author = author;
    this.#clock = clock;
    this.#batch = new OpenBatch(documents, author, number + 1);
    this.#view = new View(index, (id) => documents.get(id), merge);
  }

  /** The highest time that was used or seen. */
  get clock(): number {
    return this.#clock;
  }

  /** One that no other write has. */
  stamp(): Stamp {
    this.#clock = Math.min(this.#clock + 1, NUMBER_MAX);
    return this.lastStamp();
  }

  /** One of the highest time. */
  lastStamp(): Stamp {
    return { at: this.#clock, author: this.author };
  }

  /** Brings the index up to date with what was set so far. */
  settle(): void {
    this.#known.clear();
    this.#plain = undefined;
    if (this.#dirty.size === 0) return;
    const updated = this.#view.update(this.#dirty);
    this.#dirty = new Map();
    this.#dirtyNodes.clear();
    this.#removed.clear();
    this.#made.clear();
    this.#updates.push(updated);
    this.#clock = Math.max(this.#clock, updated.newest);
  }

  /** The same, if the index does not show this node as it is. */
  settleNode(node: NodeId): void {
    if (this.#dirtyNodes.has(node)) this.settle();
  }

  /** The same, unless other files were removed and nothing else happened: so `rm -r` takes one update, not one for each file. */
  settleButRemovals(node: NodeId): void {
    if (this.#dirtyNodes.size > this.#removed.size || this.#dirtyNodes.has(node)) this.settle();
  }

  /** Whether the index shows a directory as one that was not removed, is not made of several, and has no conflict files. */
  isPlainDirectory(node: NodeId): boolean {
    if (node === this.#plain) return true;
    const { index } = this;
    const isPlain = index.conflicts(node).length === 0 && index.aliases(node).length === 0 &&
      index.edges(node).every(({ removed }) => !removed);
    if (isPlain) this.#plain = node;
    return isPlain;
  }

  /** The node was removed just now, and the index shows all other names as they are. */
  noteRemoved(node: NodeId): void {
    this.#removed.add(node);
  }

  /** Brings nodes up to date of which bytes that a merge needs have come. */
  refresh(nodes: Iterable<NodeId>): Updated {
    this.settle();
    return this.#view.update(new Map(), nodes);
  }

  /** Ends the batch: what is to be records, and what became of the shown tree. */
  commit(): { readonly records: readonly Changes[]; readonly updates: readonly Updated[] } {
    this.settle();
    const records = this.#batch.commit();
    const updates = this.#updates;
    this.#updates = [];
    return { records, updates };
  }

  /** Nothing was set since the last batch. */
  get isEmpty(): boolean {
    return this.#batch.isEmpty;
  }

  /** A record of this author was written that sets nothing. To be called between batches. */
  passRecord(): void {
    this.#batch.passRecord();
  }

  /** Ends what others set in these documents, and `note` was told of. Gives what became of the shown tree. */
  received(changed: Iterable<DocId>): Updated {
    for (const id of changed) this.documents.get(id)?.commit();
    this.settle();
    return this.#updates.pop() ?? { rows: NO_ROWS, problems: [], newest: 0 };
  }

  /** A key was set, which the index does not show. */
  note(doc: DocId, key: Key, node: NodeId | undefined = parseKey(key)?.node): void {
    const keys = this.#dirty.get(doc);
    if (keys) keys.add(key);
    else this.#dirty.set(doc, new Set([key]));
    if (node === undefined) return;
    this.#dirtyNodes.add(node);
    this.#removed.delete(node);
  }

  set(doc: DocId, key: Key, payload: Uint8Array | undefined, node: NodeId): void {
    this.#batch.set(doc, key, payload, node, this.#made.has(node));
    this.note(doc, key, node);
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

  /** The document that a name of a directory goes into. */
  placeFor(directory: NodeId, name: string): DocId {
    return placeFor(directory, name, (doc) => this.documents.keysIn(doc));
  }

  /** A node was made. */
  noteMade(node: NodeId, made: Made): void {
    this.#made.set(node, made);
  }

  /** A node that the batch made. */
  made(node: NodeId): Made | undefined {
    return this.#made.get(node);
  }

  /** Where a node's records are, and its attributes; undefined for one that is not here. */
  look(node: NodeId): Known | undefined {
    const known = this.#known.get(node);
    if (known) return known;
    this.settleNode(node);
    const { home, attributes } = this.factsOf(node);
    if (!home || !attributes) return undefined;
    const found = { home, attributes, isWritten: false };
    this.#known.set(node, found);
    return found;
  }

  /** All that documents have of a node. */
  factsOf(node: NodeId): Facts {
    const reader = new FactsReader(node, []);
    for (const [doc, parts] of unpackRecords(this.index.node(node)?.records ?? "")) {
      const document = this.documents.get(doc);
      for (const part of document ? parts : []) {
        const key = keyOf(node, part);
        const known = parseKey(key);
        if (known && document) reader.add(doc, known, document.get(key));
      }
    }
    return reader.facts();
  }
}
