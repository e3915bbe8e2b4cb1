import { automerge } from "../automerge/mod.ts";
import type {
  Extent,
  IndexWriter,
  Journal,
  SqliteTreeIndex,
  StoredDocuments,
  UntrimmedDocuments,
} from "../store/mod.ts";
import { type Changes, directoryOf, type DocId, reroot, ROOT, type TreeWriter } from "../tree/mod.ts";
import type { ReplicaProgress } from "./replica_progress.ts";

/**
 * A document is re-rooted once its history exceeds both `operations` and `part` times its number of keys. The
 * three thresholds apply at once, when idle, and when history is collected. Re-rooting 2,048 keys takes as
 * long as a few thousand changes.
 */
const AT_ONCE = { operations: 4096, part: 4 };
const IDLE = { operations: 512, part: 1 / 3 };
const COLLECTED = { operations: 64, part: 1 / 8 };
/** Removed contents of this size are worth a trim of their documents, however few keys are dead. */
const REMOVED_BYTES_MIN = 1024 * 1024;
/** How many documents one step saves, and how many records it prunes. */
const SAVED_AT_ONCE = 8;
const RECORDS_AT_ONCE = 250;
/**
 * An overlong journal with nothing to prune is checked again after it has grown by this fraction of its
 * limit.
 */
const AGAIN_PART = 1 / 8;

export interface CompactionOptions {
  readonly documents: StoredDocuments;
  readonly journal: Journal;
  readonly progress: ReplicaProgress;
  readonly untrimmed: UntrimmedDocuments;
  readonly tree: SqliteTreeIndex;
  readonly writer: TreeWriter;
  readonly index: IndexWriter;
  /** Whether this replica must not write records. */
  isReader(): boolean;
  /** Appends this replica's records to the journal, as transaction `seq` at `sec` seconds since 1970. */
  write(seq: number, sec: number, records: readonly Changes[]): void;
}

/**
 * Bounds the history in documents and journal: trims tombstones, re-roots documents that are mostly history,
 * and prunes records that no replica needs any more.
 */
export class Compaction {
  readonly #options: CompactionOptions;
  /** The documents to re-root at once, and all that are mostly history. */
  readonly #urgent = new Set<DocId>();
  readonly #overgrown = new Set<DocId>();
  /** Journal records up to this id are to be pruned. */
  #surplus = 0;
  /** The journal's last id when it was last found too long with nothing to prune. */
  #heldAt: number | undefined;
  /** Whether more records may be stable than at the last search for documents to trim. */
  #isNews = true;

  constructor(options: CompactionOptions) {
    this.#options = options;
  }

  /** Queues those of these changed documents that are now mostly history. */
  noteChanged(extents: Iterable<Extent>): void {
    for (const { doc, keys, operations } of extents) {
      const exceeds = (bound: typeof IDLE) =>
        operations - keys > Math.max(bound.operations, bound.part * keys);
      if (exceeds(AT_ONCE)) this.#urgent.add(doc);
      if (exceeds(IDLE)) this.#overgrown.add(doc);
    }
  }

  /** Call when another replica's statement arrives. */
  heard(): void {
    this.#options.progress.heard();
    this.#isNews = true;
    this.#heldAt = undefined;
  }

  /** Queues the documents that a collection of history should shrink too. */
  collect(): void {
    // Time has passed, so a silent replica may no longer be waited for.
    this.heard();
    const { operations, part } = COLLECTED;
    for (const id of this.#options.documents.overgrown(operations, part)) this.#overgrown.add(id);
    if (this.#options.progress.hasOthers) this.#noteRemoved();
  }

  /** Contents of removed files are kept for other replicas until their documents are trimmed. */
  #noteRemoved(): void {
    const { tree, untrimmed } = this.#options;
    const bytesIn = new Map<DocId, number>();
    for (const id of tree.keeping()) {
      const { nlink, kept, home } = tree.node(id)!;
      if (nlink > 0 || home === undefined) continue;
      const bytes = kept.reduce((sum, { size }) => sum + size, 0);
      bytesIn.set(home, (bytesIn.get(home) ?? 0) + bytes);
    }
    for (const [doc, bytes] of bytesIn) if (bytes >= REMOVED_BYTES_MIN) untrimmed.add(doc, -1);
  }

  /** Whether `step` has work. Work that is not urgent counts only if `isIdle`. */
  isDue(isIdle: boolean): boolean {
    if (isIdle && this.#isNews) this.#lookForUntrimmed();
    return this.#urgent.size > 0 || this.#isLong() || isIdle && this.#overgrown.size > 0;
  }

  /** Does one step, within transaction `seq` at `sec` seconds since 1970. */
  step(seq: number, sec: number): void {
    const [id] = this.#urgent.size > 0 ? this.#urgent : this.#isLong() ? [] : this.#overgrown;
    if (id === undefined) return this.#shorten();
    this.#urgent.delete(id);
    this.#overgrown.delete(id);
    this.#trim(id, seq, sec);
    this.#reroot(id);
  }

  /** Saves all documents, so that the records that they were loaded from may be pruned. */
  saveAll(): void {
    while (this.#save(this.#options.journal.lastId));
  }

  /**
   * The journal id up to which trimming has relied on records being stable. An unregistered replica, such as
   * a copied home, that lacks one of them may have written to a trimmed node.
   */
  get trimmed(): number {
    return Number(this.#options.index.meta("trimmed") ?? 0);
  }

  /** Notes that a trim relied on the records up to `last`. */
  noteTrimmed(last: number): void {
    this.#options.index.setMeta("trimmed", Math.max(last, this.trimmed));
  }

  #lookForUntrimmed(): void {
    const { untrimmed, progress } = this.#options;
    this.#isNews = false;
    for (const id of untrimmed.due(progress.passed.dead, this.#mark())) this.#overgrown.add(id);
  }

  /** A measure of the other replicas' progress, which grows whenever more becomes stable. */
  #mark(): number {
    const { progress, journal } = this.#options;
    return progress.passed.dead + journal.firstId;
  }

  /**
   * Whether there are surplus records that may be pruned. Records that another replica lacks stay, however
   * many they are.
   */
  #isLong(): boolean {
    if (this.#surplus > 0) return true;
    const { journal, progress } = this.#options;
    const { isLong, lastId, bounds } = journal;
    if (!isLong || this.#heldAt !== undefined && lastId < this.#heldAt + bounds.records * AGAIN_PART) {
      return false;
    }
    const surplus = Math.min(journal.surplus(), progress.passed.records);
    if (surplus >= journal.firstId) this.#surplus = surplus;
    else this.#heldAt = lastId;
    return this.#surplus > 0;
  }

  /** Deletes a document's dead entries here and, through a record, on the other replicas. */
  #trim(id: DocId, seq: number, sec: number): void {
    const { progress, journal, untrimmed, writer, write, isReader } = this.#options;
    if (isReader()) return;
    const { dead } = progress.passed;
    let isHeld = false;
    let last = 0;
    const lasts = new Map<DocId, number>();
    const isStable = (doc: DocId) => {
      const lastOf = lasts.get(doc) ?? journal.lastOf(doc);
      lasts.set(doc, lastOf);
      if (lastOf <= dead) last = Math.max(last, lastOf);
      else isHeld = true;
      return lastOf <= dead;
    };
    writer.trim(id, isStable, () => isHeld = true);
    if (isHeld) untrimmed.add(id, this.#mark());
    else untrimmed.remove(id);
    const { records } = writer.commit();
    if (records.length === 0) return;
    write(seq, sec, records);
    this.noteTrimmed(last);
  }

  #reroot(id: DocId): void {
    const { documents, tree, journal } = this.#options;
    const old = documents.get(id);
    if (old === undefined) return;
    const directory = directoryOf(id);
    const isGone = directory !== ROOT && !tree.edges(directory).some(({ alive }) => alive);
    if (isGone && old.keys().length === 0) return documents.remove(id);
    const next = reroot(automerge, old, documents.actor);
    try {
      if (next.operations < old.operations) documents.replace(next, journal.lastId);
    } finally {
      next.free();
    }
  }

  /** Saves the documents that depend on surplus records, and then prunes those records. */
  #shorten(): void {
    if (this.#save(this.#surplus)) return;
    if (this.#options.journal.shorten(this.#surplus, RECORDS_AT_ONCE)) return;
    this.#surplus = 0;
    // A replica that lacks the pruned records must rejoin, so their changes now count as stable.
    this.#isNews = true;
  }

  /** Saves some documents that depend on records up to `upTo`. Returns whether there were any. */
  #save(upTo: number): boolean {
    const { documents, journal } = this.#options;
    const needing = documents.needing(upTo, SAVED_AT_ONCE);
    for (const id of needing) documents.settle(id, journal.lastId);
    return needing.length > 0;
  }
}
