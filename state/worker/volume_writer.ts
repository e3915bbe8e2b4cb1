import type { DatabaseSync } from "node:sqlite";
import { type Disk, diskFull } from "../disk/mod.ts";
import { Errno, errnoOf } from "../../os/mod.ts";
import { DATABASE, type DatabaseGuard, LOG } from "../guard/mod.ts";
import { LogReader } from "../log/mod.ts";
import {
  ChunkRowsWriter,
  IndexWriter,
  openDatabase,
  RecordTimes,
  ReplicaRows,
  ROOT_INO,
} from "../store/mod.ts";
import type { Author, NodeId } from "../tree/mod.ts";
import type { LeftFile, LostWrite, Rights, Together, VolumeWriterOptions } from "../volume/mod.ts";
import { type ClockAndRandom, MACHINE, startNewIncarnation } from "../identity/mod.ts";
import { type ConflictFiles, migrateFromFormat3, yieldBranch } from "../directories/mod.ts";
import {
  type AppliedBatch,
  Checkpoints,
  Incarnation,
  LoggedOperations,
  Transactions,
  UnsettledWrites,
} from "../apply/mod.ts";
import { Collector } from "../collect/mod.ts";
import { ContentWriter, FetchedChunks, FolderChunks } from "../contents/mod.ts";
import { ReplicaWriter } from "../copies/mod.ts";
import { Evictor } from "./evictor.ts";
import { GarbageCollection } from "./garbage_collection.ts";
import { finishMigration } from "./migrations.ts";
import { addRoot, nameVolume } from "./new_volume.ts";
import { ExternalReader, ExternalRows } from "../external/mod.ts";
import { ThinJobRunner } from "../thin/mod.ts";

/**
 * Applies logged operations to a volume's database, and moves their contents into packs. It blocks, so it
 * runs in a Worker.
 *
 * Start at `apply`, which commits one batch; `recover` replays the log after a crash. This is the only writer
 * of the database and the packs, so replication (`copy`), garbage collection (`garbage`) and eviction
 * (`evictor`) all write through its transactions.
 */
export class VolumeWriter implements Disposable {
  readonly #clockAndRandom: ClockAndRandom;
  readonly #db: DatabaseSync;
  readonly #index: IndexWriter;
  readonly #log: LogReader;
  readonly #logged: LoggedOperations;
  readonly #unsettled = new UnsettledWrites();
  readonly #contents: ContentWriter;
  readonly #transactions: Transactions;
  #incarnation: Incarnation;
  #options: VolumeWriterOptions;
  readonly #copies: ReplicaRows;
  /** This replica's exchange with its peers. */
  readonly copy: ReplicaWriter;
  readonly folderChunks: FolderChunks;
  readonly garbage: GarbageCollection;
  readonly evictor: Evictor;
  readonly thin: ThinJobRunner;
  readonly #fetched: FetchedChunks;
  readonly #collector: Collector;
  readonly #checkpoints: Checkpoints;
  readonly #guard: DatabaseGuard;
  #rights: Rights | undefined;
  /** Whether every commit is durable and marked as shared. */
  #isShared = false;
  /** The segment of the last operation. */
  #segment = 0;
  /** The files that changed other than by local operations, since the last `takeChanged`. */
  #changed = new Set<number>();
  /** The current caller's list of damage. */
  #damage: string[] = [];

  /**
   * `folder` is the volume's folder, and `disk` gives access to it. `guard` must be open, and must outlive
   * the VolumeWriter.
   */
  constructor(
    disk: Disk,
    folder: string,
    options: VolumeWriterOptions,
    guard: DatabaseGuard,
    surroundings: ClockAndRandom = MACHINE,
  ) {
    this.#options = options;
    this.#rights = options.rights;
    this.#guard = guard;
    this.#clockAndRandom = surroundings;
    this.#db = openDatabase(`${folder}/${DATABASE}`);
    using undone = new DisposableStack();
    // If the Worker exited with the database open, SQLite would checkpoint without the guard.
    undone.defer(() => guard.aroundClose(() => this.#db.close(), guard.applied ?? 0));
    this.#index = new IndexWriter(this.#db);
    this.#log = new LogReader(disk, LOG);
    undone.defer(() => this.#log.close());
    this.#logged = new LoggedOperations(this.#log, this.#index, this.#unsettled);
    if (this.#index.meta("volume") === undefined) {
      nameVolume(this.#db, this.#index, surroundings, options.keyFile);
    }
    const isOld = this.#index.meta("isOfFormat3") !== undefined;
    if (isOld) migrateFromFormat3(this.#db, this.#index);
    startNewIncarnation(
      {
        db: this.#db,
        index: this.#index,
        guard,
        surroundings,
        applied: this.applied,
        folder,
        keyFile: options.keyFile,
      },
    );
    const chunks = new ChunkRowsWriter(this.#db);
    const key = this.#index.meta("key") as Uint8Array;
    const thin = {
      external: new ExternalReader(this.#db, folder, key),
      rows: new ExternalRows(this.#db, chunks),
    };
    this.#contents = new ContentWriter(disk, this.#log, chunks, key, thin);
    undone.defer(() => this.#contents.close());
    this.#contents.store.packs.fit(options.cacheBytes);
    this.#transactions = new Transactions({
      db: this.#db,
      index: this.#index,
      contents: this.#contents,
      guard,
      begin: () => {
        this.#isShared = false;
        this.#incarnation.documents.begin(this.#index.seq, surroundings.nowSec());
      },
    });
    this.#copies = new ReplicaRows(this.#db);
    this.#fetched = new FetchedChunks(this.#contents, (rows, isDurable) => {
      this.#transactions.write(() => {
        for (const { id, place } of rows) chunks.add(id, place);
      });
      if (isDurable) this.makeDurable();
    });
    this.folderChunks = new FolderChunks({
      db: this.#db,
      index: this.#index,
      reader: this.#contents.reader,
      fetched: this.#fetched,
      idOf: (bytes) => this.#contents.store.idOf(bytes),
      folders: () => this.#options.syncedFolders ?? [],
    });
    this.copy = new ReplicaWriter({
      folderChunks: this.folderChunks,
      times: new RecordTimes(this.#db),
      copies: this.#copies,
      index: this.#index,
      contents: this.#contents,
      absent: chunks.absent,
      fetched: this.#fetched,
      documents: () => this.#incarnation.documents,
      nowSec: () => surroundings.nowSec(),
      settleAll: () => this.#settleAll(),
      isBounded: () => this.#options.cacheBytes !== undefined,
      isThin: () => this.thin.isOn,
      within: (act) => this.#unloggedTransaction(act),
      write: (act) => this.#transactions.write(act),
      rights: () => this.#rights,
      reconcile: (nodes, version, held) => {
        for (const ino of this.#incarnation.reconcileRemote(nodes, version, held)) this.#changed.add(ino);
      },
      makeDurable: () => this.makeDurable(),
      beShared: () => {
        if (this.#isShared) return;
        this.makeDurable();
        this.share();
      },
    });
    chunks.found.subscribe((row) => this.copy.noteFound(row));
    this.thin = new ThinJobRunner({
      ...thin,
      db: this.#db,
      index: this.#index,
      contents: this.#contents,
      write: (act) => {
        this.#fetched.flushWithoutSync();
        this.#unloggedTransaction(act);
        this.#contents.reader.forgetPlaces();
      },
      makeDurable: () => this.makeDurable(),
      onThin: () => this.copy.endArrivalIfComplete(),
    });
    this.#collector = new Collector(this.#db, chunks, this.#contents, this.#fetched, this.thin.sweep);
    this.evictor = new Evictor({
      db: this.#db,
      index: this.#index,
      chunks,
      contents: this.#contents,
      fetched: this.#fetched,
      guard,
      collector: this.#collector,
      transactions: this.#transactions,
      settleAll: () => this.#settleAll(),
      makeDurable: () => this.makeDurable(),
    });
    this.#incarnation = this.#newIncarnation();
    undone.defer(() => this.#incarnation.documents.free());
    if (this.#index.node(ROOT_INO) === undefined) {
      addRoot(this.#index, this.#incarnation.documents, options.owned);
    }
    const first = Math.min(...this.#index.unsettled().values(), Infinity);
    this.#checkpoints = new Checkpoints({
      disk,
      db: this.#db,
      guard,
      operationsMax: options.checkpointOperations,
      applied: () => this.applied,
    });
    this.garbage = new GarbageCollection({
      disk,
      db: this.#db,
      guard,
      index: this.#index,
      copies: this.#copies,
      fetched: this.#fetched,
      checkpoints: this.#checkpoints,
      collector: this.#collector,
      transactions: this.#transactions,
      documents: () => this.#incarnation.documents,
      applied: () => this.applied,
      nowSec: () => surroundings.nowSec(),
      checkpoint: () => this.checkpoint(),
    });
    // A killed process's commits may be only in the page cache. Sync them before the log drops their
    // operations.
    this.makeDurable();
    finishMigration({
      index: this.#index,
      documents: this.#incarnation.documents,
      commit: (act) => this.#transaction(() => void act()),
      within: (act) => this.#unloggedTransaction(act),
      reconcile: (nodes) => this.#reconcile(nodes, this.applied, () => true),
      makeDurable: () => this.makeDurable(),
    }, isOld);
    try {
      this.#checkpoints.copyWal();
      // The folder may have been copied, so its current texts must stay available as merge bases.
      this.share();
    } catch {
      // On a full disk, the operation log keeps the operations that could not be checkpointed.
    }
    this.#checkpoints.keepLogFrom(first);
    undone.move();
  }

  /** The number of the last record of history. */
  get seq(): number {
    return this.#index.seq;
  }

  /** The number of the last applied operation. */
  get applied(): number {
    return Number(this.#index.meta("applied") ?? 0);
  }

  /** The log is opened after this number. It is above `needless` if the start could make no checkpoint. */
  get replayAfter(): number {
    return this.#checkpoints.replayAfter;
  }

  /** The log may drop the operations up to this number, which are durable in the database. */
  get needless(): number {
    return this.#checkpoints.needless;
  }

  /** The first unsettled write, or Infinity. */
  get pinned(): number {
    return this.#unsettled.first;
  }

  /**
   * Replays the log up to `last`, then settles all files and deletes orphans, since no file is open yet.
   * Returns the damage that it found.
   */
  recover(last: number): string[] {
    const damage: string[] = [];
    this.#damage = damage;
    this.resume(damage);
    while (this.applied < last) this.apply(last, damage);
    const orphans = this.#index.orphans();
    if (this.#unsettled.inos.length === 0 && orphans.length === 0) return damage;
    this.#transaction(() => {
      for (const ino of this.#unsettled.inos) this.#incarnation.applier.settle(ino);
      for (const ino of orphans) this.#incarnation.applier.forget(ino);
    });
    // No logged operation records this. If a power loss undid it, later operations would be replayed without
    // it, and a snapshot among them would lack earlier writes.
    this.makeDurable();
    return damage;
  }

  /** Reloads the writes of unsettled files from the log. */
  resume(damage: string[]): void {
    this.#logged.resume(this.applied, damage);
  }

  /** Returns the writes that were found damaged since the last call. */
  takeLost(): LostWrite[] {
    return this.#logged.takeLost();
  }

  /** The files that could not be settled. */
  left(): LeftFile[] {
    return [...this.#unsettled.files].map(([ino, file]) => ({ ino, ...file }));
  }

  /** The files that could not be settled for lack of room, and how many bytes each needs. */
  waiting(): Map<number, number> {
    const { waiting } = this.#contents;
    for (const ino of waiting.keys()) if (!this.#unsettled.files.has(ino)) waiting.delete(ino);
    return waiting;
  }

  /**
   * Applies the operations up to `last` in one transaction, and adds any damage in the log to `damage`. If it
   * throws, nothing is committed, but this writer's caches are wrong: replace it with a new one.
   */
  apply(last: number, damage: string[], together: readonly Together[] = []): void {
    const from = this.applied + 1;
    const fitting = this.applied + this.#checkpoints.operationsThatFit();
    last = Math.min(
      last,
      together.reduce((end, group) => end > group.from && end < group.to ? group.to : end, fitting),
    );
    let isRestored = false;
    this.#damage = damage;
    this.#transaction(() => {
      const some = this.#logged.apply(this.#incarnation.applier, from, last, damage, together);
      this.#checkpoints.note(some.bytes, some.operations);
      this.#segment = some.segment ?? this.#segment;
      isRestored = some.isRestored;
      return some;
    });
    // Once the restore is reported, new operations refer to the restored files by numbers that the Worker
    // assigned.
    if (isRestored) this.makeDurable();
  }

  /** The files that are shown under a conflict name. */
  get conflicts(): ConflictFiles {
    return this.#incarnation.conflicts;
  }

  /** The author that this replica writes as. */
  get author(): Author {
    return this.#incarnation.documents.author;
  }

  numberOf(author: Author): number {
    return this.#incarnation.documents.journal.authors.get(author)?.number ?? 0;
  }

  /** Sets who may write. */
  allow(rights: Rights | undefined): void {
    this.#rights = rights;
  }

  configure(
    settings: Pick<VolumeWriterOptions, "merge" | "copyDays" | "cacheBytes" | "syncedFolders">,
  ): void {
    this.#options = { ...this.#options, ...settings };
    this.#incarnation.configure(settings);
    this.#contents.store.packs.fit(this.#options.cacheBytes);
  }

  /** Whether the journal has this record. */
  hasRecord(author: Author, number: number): boolean {
    return this.#incarnation.documents.journal.record(author, number) !== undefined;
  }

  /** The hash of a record, if the journal has that record or the next one. */
  hashOf(author: Author, number: number): Uint8Array | undefined {
    const { journal } = this.#incarnation.documents;
    return journal.hashOf(author, number) ?? journal.record(author, number + 1)?.record.previous;
  }

  /** Settles all files before other replicas' changes are merged. Throws ENOSPC if there is no room. */
  #settleAll(): void {
    const unsettled = this.#unsettled.inos;
    if (unsettled.length === 0) return;
    this.#transaction(() => {
      for (const ino of unsettled) this.#incarnation.applier.settle(ino);
    });
    // Writes that wait in the log must not end up on top of another replica's version.
    if (this.waiting().size > 0) throw diskFull("the copy");
  }

  /** Continues as a new author, because peers have records of the current one that this replica lacks. */
  becomeNewAuthor(): void {
    this.#unloggedTransaction(() => {
      this.#index.setMeta("incarnation", this.#clockAndRandom.randomBytes(8));
      this.#reloadDocuments();
    });
    this.makeDurable();
  }

  /**
   * Resolves a fork in favour of the other branch, which also wrote as `author` from record `number` on. The
   * local records from there on move to a new author, in one transaction. `version` and `held` are as in
   * `receive`.
   */
  yieldBranch(author: Author, number: number, version: number, held: ReadonlySet<number>): void {
    this.#fetched.flushWithoutSync();
    this.#unloggedTransaction(() => {
      const { journal, key, author: self } = this.#incarnation.documents;
      this.#incarnation.documents.free();
      const renamed = yieldBranch({ db: this.#db, index: this.#index, journal, key, self }, author, number);
      this.#index.setMeta("yielded", Math.ceil(this.#clockAndRandom.nowSec()));
      this.#reloadDocuments();
      this.#reconcile(this.#incarnation.documents.rename(renamed), version, (ino) => held.has(ino));
    });
    this.makeDurable();
  }

  /** Reloads the documents, after the stored ones were changed behind their cache. */
  #reloadDocuments(): void {
    const before = this.author;
    this.#incarnation.documents.free();
    this.#incarnation = this.#newIncarnation();
    // The new author has every operation of the old one, so the indexes of synced folders stay valid.
    if (this.author !== before) this.#index.setMeta("copied", `${before} ${Infinity} ${this.author}`);
  }

  #newIncarnation(): Incarnation {
    const { journal, merge, copyDays } = this.#options;
    return new Incarnation({
      db: this.#db,
      index: this.#index,
      contents: this.#contents,
      copies: this.#copies,
      unsettled: this.#unsettled,
      journal,
      merge,
      copyDays,
      nowSec: () => this.#clockAndRandom.nowSec(),
      rights: () => this.#rights,
      // Later operations are applied on a full disk too, so that files can be removed and history freed.
      mayStayInLog: (thrown) => errnoOf(thrown) === Errno.ENOSPC,
      onDamage: (reason) => this.#damage.push(reason),
    });
  }

  /** Marks all local changes so far as possibly known to other replicas. */
  share(): void {
    if (!this.#incarnation.documents.isShared) {
      this.#transactions.write(() => this.#incarnation.documents.share());
    }
    this.#isShared = true;
  }

  /** Returns the files and directories that merges or conflict handling have changed since the last call. */
  takeChanged(): number[] {
    const changed = [...this.#changed];
    this.#changed = new Set();
    return changed;
  }

  /**
   * Rebuilds damaged documents and tree rows from the remaining data, and describes the repairs in `damage`.
   */
  mend(damage: string[]): void {
    this.#transactions.write(() => damage.push(...this.#incarnation.documents.mend()));
  }

  /**
   * Checkpoints the database, so that the log can drop the applied operations. The WAL restarts only if no
   * reader uses an older state, both now and until the next transaction.
   */
  checkpoint(): void {
    this.#checkpoints.make(this.#unsettled.first);
    this.#log.forgetBefore(Math.min(this.#segment, this.#unsettled.firstSegment));
  }

  /**
   * Checkpoints and truncates the WAL, so that the database file is complete even while it is being read.
   * False if a reader still uses an older state.
   */
  truncateWal(): boolean {
    this.checkpoint();
    return this.#checkpoints.isComplete && this.#checkpoints.truncateWal();
  }

  /** Empties SQLite's cache, which keeps every page that was ever written until it has 32 MB of them. */
  freeCache(): void {
    this.#db.exec("PRAGMA shrink_memory");
  }

  /** Closes the files that the main isolate has removed from the log. */
  forgetDropped(): void {
    this.#log.forgetDropped();
  }

  /** Makes all commits durable. */
  makeDurable(): void {
    this.#checkpoints.makeDurable();
  }

  /** Whether enough was applied since the last checkpoint to make another. */
  get isCheckpointDue(): boolean {
    return this.#checkpoints.isDue;
  }

  [Symbol.dispose](): void {
    this.folderChunks[Symbol.dispose]();
    this.#incarnation.documents.free();
    this.#contents.close();
    this.#log.close();
    const { applied } = this;
    this.#guard.aroundClose(() => this.#db.close(), applied);
  }

  /** Runs local operations as one transaction and one journal record. */
  #transaction(act: () => AppliedBatch | undefined): void {
    this.#record(() => {
      const batch = act();
      const applied = batch?.applied ?? this.applied;
      const sec = batch?.sec ?? this.#clockAndRandom.nowSec();
      const updates = this.#incarnation.documents.commit(this.#index.seq, sec);
      // It is not known here which files are open, so keep all orphans. The next start deletes them.
      this.#reconcile(this.#incarnation.documents.beyond(updates), applied, () => true);
      return applied;
    });
  }

  /** Runs a transaction that applies no operation of the log. */
  #unloggedTransaction(act: () => void): void {
    this.#record(() => {
      act();
      return this.applied;
    });
  }

  #record(act: () => number): void {
    this.#transactions.record(() => {
      const applied = act();
      this.#unsettled.write(this.#index);
      return applied;
    });
  }

  /** Updates the index rows of these nodes to match the tree. */
  #reconcile(nodes: Set<NodeId>, version: number, isHeld: (ino: number) => boolean): void {
    for (const ino of this.#incarnation.reconcile(nodes, version, isHeld)) {
      this.#changed.add(ino);
      this.#collector.noteShown(() => this.#index.node(ino)?.content);
    }
  }
}
