import type { DatabaseSync } from "node:sqlite";
import { automerge } from "../automerge/mod.ts";
import { isDescriptorOf } from "../chunks/mod.ts";
import { type CopyKey, copyKey, type SignedRecord } from "../record/mod.ts";
import type { Operation } from "../operation/mod.ts";
import {
  believedSec,
  type IndexWriter,
  Journal,
  type JournalBounds,
  type NodeRow,
  type ReplicaRows,
  SqliteTreeIndex,
  StoredDocuments,
  UntrimmedDocuments,
} from "../store/mod.ts";
import {
  type Author,
  authorOf,
  type Changes,
  type Choice,
  type DocId,
  type EdgeRow,
  type Facts,
  MergeRules,
  type NodeId,
  nodeId,
  TreeWriter,
  type Updated,
  View,
} from "../tree/mod.ts";
import { checkAll, contentsIn, type Refused, type Stored } from "../sync/mod.ts";
import { attributesOf } from "./attributes.ts";
import type { RenamedKey } from "./author_fork.ts";
import { areConcurrent, type Arrivals, arrivalsOfRecords, arrivalsOfState } from "./causality.ts";
import type { RemoteState } from "./remote_state.ts";
import { type ChainComparison, compareStates } from "./state_comparison.ts";
import { type ContentWriter, TextMerger } from "../contents/mod.ts";
import { DocumentOperations } from "./document_operations.ts";
import { inConflict, keepMergedTexts } from "./migrate_format_5.ts";
import { leadOf } from "./open_files.ts";
import { nodesOf } from "./reconcile.ts";
import { numbersOf, ReplicaProgress } from "./replica_progress.ts";
import { Compaction } from "./compaction.ts";
import { AffectedNodes } from "./affected_nodes.ts";

export interface DocumentManagerOptions {
  readonly copies: ReplicaRows;
  /** A replica that is silent for this long is no longer waited for. */
  readonly retentionSec: number;
  /** Seconds since 1970. */
  nowSec(): number;
  /** A read-only replica writes no records, so it leaves trimming to the others. */
  isReader(): boolean;
  readonly journal?: JournalBounds;
  readonly merge?: readonly string[];
}

/**
 * Applies each operation to the documents as well as the index, and appends the resulting records to the
 * journal in the same transaction. The index must always equal the documents' shown tree, which `verify`
 * checks.
 *
 * In all methods, `seq` is the open transaction's number and `sec` its time in seconds since 1970.
 */
export class DocumentManager {
  readonly key: CopyKey;
  readonly #index: IndexWriter;
  readonly author: Author;
  readonly #documents: StoredDocuments;
  readonly journal: Journal;
  readonly #writer: TreeWriter;
  /** The rows of the documents' shown tree. */
  readonly tree: SqliteTreeIndex;
  readonly #affected: AffectedNodes;
  readonly #operations: DocumentOperations;
  readonly compaction: Compaction;
  readonly #texts: TextMerger;
  readonly #progress: ReplicaProgress;
  /** The last number that the Worker allocated. These are odd, and the main isolate's are even. */
  #lastNumber: number;
  /** The writes that the last `receive` or `merge` brought. */
  #arrivals: Arrivals = () => undefined;

  constructor(
    db: DatabaseSync,
    index: IndexWriter,
    contents: ContentWriter,
    { copies, retentionSec, nowSec, isReader, journal, merge }: DocumentManagerOptions,
  ) {
    this.#index = index;
    this.author = authorOf(index.meta("incarnation") as Uint8Array);
    this.#lastNumber = Number(index.meta("lastNumber") ?? 1);
    this.#documents = new StoredDocuments(db, automerge);
    this.key = copyKey(index.meta("secret") as Uint8Array);
    this.journal = new Journal(db, { author: this.author, key: this.key }, journal);
    this.#texts = new TextMerger(index, contents, new MergeRules(merge));
    this.tree = new SqliteTreeIndex(db);
    this.#affected = new AffectedNodes(this.tree, index);
    this.#writer = new TreeWriter({
      documents: this.#documents,
      index: this.tree,
      merge: (request) => this.#texts.merge(request),
      author: this.author,
      clock: Number(index.meta("clock") ?? 0),
      number: this.journal.number,
      shared: () => Number(index.meta("shared") ?? 0),
      newNode: () => nodeId(this.author, this.#lastNumber += 2),
      saves: {
        isText: (node, at) => this.#operations.isText(node, at),
        goesOn: (node, as) => this.#operations.goesOn(node, as),
      },
    });
    this.#operations = new DocumentOperations({
      author: this.author,
      index,
      tree: this.tree,
      writer: this.#writer,
      affected: this.#affected,
      texts: this.#texts,
      newNode: () => nodeId(this.author, this.#lastNumber += 2),
      lastNode: () => nodeId(this.author, this.#lastNumber),
    });
    this.compaction = new Compaction({
      documents: this.#documents,
      journal: this.journal,
      tree: this.tree,
      writer: this.#writer,
      index,
      progress: this.#progress = new ReplicaProgress({
        copies,
        journal: this.journal,
        author: this.author,
        key: this.key,
        retentionSec,
        nowSec,
        believedSec: () => believedSec(db, nowSec()),
      }),
      untrimmed: new UntrimmedDocuments(db),
      isReader,
      write: (seq, sec, records) => this.#write(seq, sec, records),
    });
  }

  configure({ merge, retentionSec }: Pick<DocumentManagerOptions, "merge" | "retentionSec">): void {
    this.#texts.rules = new MergeRules(merge);
    this.#progress.retain(retentionSec);
  }

  /** The permanent node id of a file that was created on this replica. */
  idOf(ino: number): NodeId {
    return nodeId(this.author, ino);
  }

  /** Allocates an inode number in the Worker. These are odd, and the main isolate's are even. */
  nextIno(): number {
    return this.#lastNumber += 2;
  }

  createRoot(row: NodeRow): void {
    this.#writer.createRoot(attributesOf(row));
  }

  /** Call before the operation is applied to the index. */
  apply(operation: Operation): void {
    this.#operations.apply(operation);
  }

  /** Call after the index has the file's new version. */
  version(ino: number): void {
    this.#operations.version(ino);
  }

  /** Call in each transaction before its first change. */
  begin(seq: number, sec: number): void {
    for (let count = this.journal.tellSeen(seq, sec); count > 0; count--) {
      this.#writer.passRecord();
    }
  }

  /** Ends the transaction's batch and appends its records to the journal. */
  commit(seq: number, sec: number): readonly Updated[] {
    const { records, updates } = this.#writer.commit();
    this.#write(seq, sec, records);
    return updates;
  }

  #write(seq: number, sec: number, records: readonly Changes[]): void {
    const entries = this.journal.append(seq, sec, records);
    this.compaction.noteChanged(this.#documents.changed(entries));
    this.keepNumber();
  }

  /** Stores the clock and the last number. Call it in the transaction that advanced them. */
  keepNumber(): void {
    this.#index.setMeta("clock", this.#writer.clock);
    this.#index.setMeta("lastNumber", this.#lastNumber);
  }

  /** After a commit: the nodes whose index rows may differ from the tree. */
  beyond(updates: readonly Updated[]): Set<NodeId> {
    return this.#affected.beyond(updates);
  }

  /**
   * Applies other replicas' records in causal order, and skips those that are already here. Returns the
   * affected nodes, the changed edges and the refused records.
   */
  receive(
    records: readonly SignedRecord[],
    seq: number,
    sec: number,
  ): {
    nodes: Set<NodeId>;
    edges: readonly EdgeRow[];
    refused: readonly Refused[];
    contents: Stored[];
    overruled: readonly Choice[];
  } {
    const { good, refused } = checkAll(this.journal.authors, records, {
      hashOf: (author, number) => this.journal.hashOf(author, number),
      isContent: ({ size, descriptor }) => isDescriptorOf(size, descriptor),
    });
    const incoming = good.map((each) => each.incoming);
    const { documents, updated, overruled } = this.#writer.receive(incoming);
    this.#arrivals = arrivalsOfRecords(incoming);
    this.journal.receive(seq, sec, good.map(({ signed }) => signed));
    this.compaction.noteChanged(this.#documents.received(documents, this.journal.lastId));
    this.#affected.forget();
    this.keepNumber();
    // A statement counts once all of its speaker's records have arrived, so more may be stable now.
    if (good.length > 0) this.compaction.heard();
    const contents = contentsIn(incoming.map(({ changes }) => changes));
    return { nodes: nodesOf([updated]), edges: updated.rows.edges, refused, contents, overruled };
  }

  /**
   * Merges another replica's whole state, for when records that this replica lacks were pruned. Returns the
   * affected nodes.
   */
  merge(state: RemoteState, seq: number, sec: number): Set<NodeId> {
    state.checkNoFork(this.journal);
    this.#arrivals = arrivalsOfState(numbersOf(this.journal.authors), numbersOf(state.journal.authors));
    const { documents, updated } = this.#writer.adopt(state.merged(this.#documents, this.journal));
    // Save the documents first: adopting the other journal may delete records that they are loaded from.
    this.compaction.noteChanged(this.#documents.received(documents, this.journal.lastId));
    this.compaction.saveAll();
    const last = this.journal.adopt(seq, sec, state.newer(this.journal));
    // The other replica may have trimmed on the basis of any record that it has. A replica that lacks one may
    // have written to a trimmed node.
    this.compaction.noteTrimmed(last);
    this.begin(seq, sec);
    this.#writer.putAgain([...state.toRewrite((node) => this.tree.edges(node).length > 0)]);
    const { records, updates } = this.#writer.commit();
    this.#write(seq, sec, records);
    this.#affected.forget();
    this.compaction.heard();
    return nodesOf([updated, ...updates]);
  }

  /** Looks for forks between this replica and another one's state. */
  compareWith(state: RemoteState): ChainComparison[] {
    return compareStates({ documents: this.#documents, journal: this.journal }, state);
  }

  /**
   * Resolves conflict files whose contents this replica wrote, overwrote and has since collected. They appear
   * if another replica wrote to the file after seeing only the first version, and can no longer be read.
   * `edges` are the changed edges. Returns the affected nodes.
   */
  resolveOwn(
    edges: readonly EdgeRow[],
    isGone: (content: Uint8Array) => boolean,
    seq: number,
    sec: number,
  ): Set<NodeId> {
    const rows = edges.filter(({ version, shown }) =>
      version?.stamp.author === this.author && shown && version.size > 0 && isGone(version.descriptor)
    );
    if (rows.length === 0) return new Set();
    this.begin(seq, sec);
    for (const { node, shown } of rows) this.#writer.unlink({ node, ...shown! }, { sec, nsec: 0 });
    const updates = this.commit(seq, sec);
    this.#affected.forget();
    return nodesOf(updates);
  }

  /** Brings back the choices that `receive` has found overruled. Returns the affected nodes. */
  keepChoices(choices: readonly Choice[], seq: number, sec: number): Set<NodeId> {
    if (choices.length === 0) return new Set();
    this.begin(seq, sec);
    this.#writer.keepChoices(choices, { sec, nsec: 0 });
    const updates = this.commit(seq, sec);
    this.#affected.forget();
    return nodesOf(updates);
  }

  /** Runs `act`, whose operations repair a merge. */
  repairing(act: () => void): void {
    this.#operations.isRepairing = true;
    try {
      act();
    } finally {
      this.#operations.isRepairing = false;
    }
  }

  /** Call after a merge for each changed file that is open for writing: see `leadOf`. */
  breakTie(node: NodeId): void {
    const at = leadOf(this.tree, node, this.author);
    if (at === undefined) return;
    this.#writer.advanceClock(at);
    this.keepNumber();
  }

  /** Whether the last `receive` or `merge` brought together concurrent contents of these two files. */
  areConcurrent(a: NodeId, b: NodeId): boolean {
    return areConcurrent({ tree: this.tree, documents: this.#documents }, this.#arrivals, [a, b]);
  }

  /** A node's entries, with the concurrent ones that the tree does not show. */
  factsOf(node: NodeId): Facts {
    return this.#writer.factsOf(node);
  }

  /** See `NameWriter.passingOn`. */
  passingNamesOn(act: () => void): void {
    this.#writer.passingNamesOn(act);
  }

  /** Applies the keys that `yieldBranch` renamed, in the open transaction. Returns the affected nodes. */
  rename(renamed: readonly RenamedKey[]): Set<NodeId> {
    const { documents, updated } = this.#writer.adopt(renamed);
    this.compaction.noteChanged(this.#documents.received(documents, this.journal.lastId));
    for (const id of documents) if (this.#documents.get(id)?.keys().length === 0) this.#documents.remove(id);
    this.#affected.forget();
    this.keepNumber();
    return nodesOf([updated]);
  }

  /** Admits a replica's key to the volume, with a record of its own. */
  letIn(key: Uint8Array, seq: number, sec: number): void {
    this.journal.append(seq, sec, [new Map()], [key]);
    this.#writer.passRecord();
    this.keepNumber();
  }

  /** Notes that everything written so far may reach other replicas, and so may become a merge base. */
  share(): void {
    if (this.isShared) return;
    this.#index.setMeta("shared", this.#writer.clock);
  }

  /** Whether `share` was called after the last write. */
  get isShared(): boolean {
    return Number(this.#index.meta("shared") ?? 0) === this.#writer.clock;
  }

  /** Rebuilds damaged documents and tree rows, in the open transaction. Returns a message for each repair. */
  mend(): string[] {
    const mended = this.#documents.mend();
    const damage = this.tree.firstDamage();
    if (damage === undefined) return mended;
    this.remake();
    return [...mended, `The tree's rows were rebuilt from the documents: ${damage}`];
  }

  /** Rebuilds the tree's rows from the documents, in the open transaction. */
  remake(): void {
    this.tree.clear();
    const keys = new Map<DocId, string[]>();
    for (const document of this.#documents.all()) keys.set(document.id, document.keys());
    new View(this.tree, (id) => this.#documents.get(id), (request) => this.#texts.merge(request)).update(
      keys,
    );
    this.#documents.trim();
  }

  /** Migration from format 5: stores each merged text as a version, as part of the batch. */
  keepMerged(): void {
    keepMergedTexts(this.tree, this.#writer);
  }

  /** Migration from format 5, after that batch: decides all conflicts again. Returns the affected nodes. */
  decideAnew(): Set<NodeId> {
    return nodesOf([this.#writer.refresh(inConflict(this.tree))]);
  }

  /**
   * Retries the text merges that were waiting for contents, in the open transaction. Returns the affected
   * nodes.
   */
  mergeAgain(): Set<NodeId> {
    return nodesOf([this.#writer.refresh(this.tree.conflicted())]);
  }

  free(): void {
    this.#documents.free();
  }
}
