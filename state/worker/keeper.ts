import type { DatabaseSync } from "node:sqlite";
import { Errno, errnoOf } from "../../9p/mod.ts";
import { type Disk, diskFull } from "../disk/mod.ts";
import { DATABASE, type DatabaseGuard, fileIdentity, LOG } from "../guard/mod.ts";
import { LogReader } from "../log/mod.ts";
import { ChunkRowsWriter, IndexWriter, mayBeBehind, openDatabase, ReplicaRows } from "../store/mod.ts";
import type { Author, NodeId } from "../tree/mod.ts";
import type {
  KeeperOptions,
  LeftFile,
  LostWrite,
  PurgeReport,
  Question,
  Retention,
  Rights,
  Together,
  UsageReport,
} from "../volume/mod.ts";
import { type ClockAndRandom, MACHINE, startNewIncarnation } from "../identity/mod.ts";
import { type ConflictFiles, migrateFromFormat3, yieldBranch } from "../documents/mod.ts";
import {
  type AppliedSome,
  Checkpoints,
  Incarnation,
  LoggedOperations,
  Transactions,
  Unsettled,
} from "../apply/mod.ts";
import { Collector, FreePages } from "../collect/mod.ts";
import { ContentWriter, FetchedChunks } from "../contents/mod.ts";
import { Eviction, ReplicaKeeper } from "../copies/mod.ts";
import { addRoot, nameVolume, ROOT_INO } from "./new_volume.ts";

/** Nodes of an older volume that are looked at in one transaction. */
const SHOWN_AT_ONCE = 1000;
/** Set until a volume of that format is wholly brought to today's. */
const IS_OF_FORMAT_5 = "isOfFormat5";
/** What a step of tidying adds to the database's own log, about. */
const TIDY_BYTES = 1024 * 1024;

/**
 * Brings operations from the log into the database and the contents into packs. The only writer of both. It blocks, so
 * it lives in a Worker.
 */
export class Keeper implements Disposable {
  readonly #surroundings: ClockAndRandom;
  readonly #disk: Disk;
  readonly #db: DatabaseSync;
  readonly #index: IndexWriter;
  readonly #log: LogReader;
  readonly #logged: LoggedOperations;
  readonly #unsettled = new Unsettled();
  readonly #chunks: ChunkRowsWriter;
  readonly #contents: ContentWriter;
  readonly #transactions: Transactions;
  #incarnation: Incarnation;
  readonly #options: KeeperOptions;
  readonly #copies: ReplicaRows;
  /** It among the other copies of the volume. */
  readonly copy: ReplicaKeeper;
  readonly #fetched: FetchedChunks;
  readonly #collector: Collector;
  readonly #checkpoints: Checkpoints;
  readonly #freePages: FreePages;
  readonly #guard: DatabaseGuard;
  #rights: Rights | undefined;
  /** Everything that was committed is durable, and known to be shared. */
  #isShared = false;
  /** The segment of the last operation. */
  #segment = 0;
  /** Files that are others than the operations made them, since it was asked. */
  #changed = new Set<number>();
  /** What applying found, for who asked for it. */
  #damage: string[] = [];

  /** `folder` is that of the volume, which `disk` shows. `guard` was opened, and outlives this. */
  constructor(
    disk: Disk,
    folder: string,
    options: KeeperOptions,
    guard: DatabaseGuard,
    surroundings: ClockAndRandom = MACHINE,
  ) {
    this.#options = options;
    this.#rights = options.rights;
    this.#disk = disk;
    this.#guard = guard;
    this.#surroundings = surroundings;
    this.#db = openDatabase(`${folder}/${DATABASE}`);
    using undone = new DisposableStack();
    // A Worker that ends with the database open would bring pages over that the guard does not know.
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
      fileIdentity(`${folder}/${DATABASE}`),
    );
    const chunks = this.#chunks = new ChunkRowsWriter(this.#db);
    this.#contents = new ContentWriter(disk, this.#log, chunks, this.#index.meta("key") as Uint8Array);
    undone.defer(() => this.#contents.close());
    this.#transactions = new Transactions({
      ...{ db: this.#db, index: this.#index, contents: this.#contents, guard },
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
    this.copy = new ReplicaKeeper({
      copies: this.#copies,
      index: this.#index,
      contents: this.#contents,
      absent: chunks.absent,
      fetched: this.#fetched,
      documents: () => this.#incarnation.documents,
      nowSec: () => surroundings.nowSec(),
      settleAll: () => this.#settleAll(),
      within: (act) =>
        this.#within(() => {
          act();
          return this.applied;
        }),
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
    this.#collector = new Collector(this.#db, chunks, this.#contents, this.#fetched);
    this.#freePages = new FreePages(this.#db, guard);
    this.#incarnation = this.#newIncarnation();
    undone.defer(() => this.#incarnation.free());
    if (this.#index.node(ROOT_INO) === undefined) {
      addRoot(this.#index, this.#incarnation.documents, options.owned);
    }
    const first = Math.min(...this.#index.unsettled().values(), Infinity);
    // What a process left that was killed may be in the kernel alone, and the log is about to lose what is said to be needless.
    this.#checkpoints = new Checkpoints({
      ...{ disk, db: this.#db, guard, operationsMax: options.checkpointOperations },
      applied: () => this.applied,
    });
    this.makeDurable();
    if (isOld) this.#showAll();
    if (this.#index.meta(IS_OF_FORMAT_5) !== undefined) this.#bringFromFormat5();
    try {
      this.#checkpoints.copyWal();
      // Somebody may have copied the folder: what two copies make of a text has what was in it in common.
      this.share();
    } catch {
      // On a full disk the log of operations goes on to have what the database's own log has.
    }
    this.#checkpoints.keepLogFrom(first);
    undone.move();
  }

  /** The last operation that is applied. */
  get applied(): number {
    return Number(this.#index.meta("applied") ?? 0);
  }

  /** Operations up to this number are durable in the database: the log need not have them. */
  get needless(): number {
    return this.#checkpoints.needless;
  }

  /** The first write that is in no version; Infinity if there is none. */
  get pinned(): number {
    return this.#unsettled.first;
  }

  /** Applies what the log has up to `last`, then settles everything: nobody has it open. Says what was damaged. */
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
      return { applied: this.applied };
    });
    // No operation of the log says so: when power is lost, applying those that come now again would find it undone, and
    // a snapshot among them would be without what was written before it.
    this.makeDurable();
    return damage;
  }

  /** Takes up again what the log holds of files that were not settled. */
  resume(damage: string[]): void {
    this.#logged.resume(this.applied, damage);
  }

  /** What was found since the last time to be lost of what was written. */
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
   * Applies some operations, up to `last` at most, in one transaction. Where it throws, nothing is done, and another
   * Keeper is to go on: this one remembers what is not so. Adds to `damage` what could not be had from the log.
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
    // Operations that are logged from now on, which is once this is told, call what came back by numbers of this side.
    if (isRestored) this.makeDurable();
  }

  /** The files that are shown under a conflict name. */
  get conflicts(): ConflictFiles {
    return this.#incarnation.conflicts;
  }

  /** Who this copy writes as, how many records it has written so, and how many of another author are here. */
  get author(): Author {
    return this.#incarnation.documents.author;
  }

  numberOf(author: Author): number {
    return this.#incarnation.documents.journal.authors.get(author)?.number ?? 0;
  }

  /** From now on these may write. */
  allow(rights: Rights | undefined): void {
    this.#rights = rights;
  }

  /** Whether that record is here. */
  hasRecord(author: Author, number: number): boolean {
    return this.#incarnation.documents.journal.record(author, number) !== undefined;
  }

  /** Everything that was written becomes versions, before changes of other copies come. ENOSPC where there is no room. */
  #settleAll(): void {
    const unsettled = this.#unsettled.inos;
    if (unsettled.length === 0) return;
    this.#transaction(() => {
      for (const ino of unsettled) this.#incarnation.applier.settle(ino);
      return { applied: this.applied };
    });
    // Writes that wait in the log must not end up over another copy's version.
    if (this.waiting().size > 0) throw diskFull("the copy");
  }

  /** Goes on under another name: others know records of this one that are not here. */
  beAnother(): void {
    this.#within(() => {
      this.#index.setMeta("incarnation", this.#surroundings.randomBytes(8));
      this.#renew();
      return this.applied;
    });
    this.makeDurable();
  }

  /**
   * Another copy wrote as this author, too, from record `number` on, and its records keep the name: what is here from there on gets names of its own, in one
   * transaction. `version` and `held` are as with `receive`.
   */
  yieldBranch(author: Author, number: number, version: number, held: ReadonlySet<number>): void {
    this.#fetched.flushWithoutSync();
    this.#within(() => {
      const { journal, key, author: self } = this.#incarnation.documents;
      this.#incarnation.documents.free();
      const renamed = yieldBranch({ db: this.#db, index: this.#index, journal, key, self }, author, number);
      this.#renew();
      this.#reconcile(this.#incarnation.documents.rename(renamed), version, (ino) => held.has(ino));
      return this.applied;
    });
    this.makeDurable();
  }

  /** Takes up what is stored of the documents, as somebody else wrote it. */
  #renew(): void {
    this.#incarnation.free();
    this.#incarnation = this.#newIncarnation();
  }

  #newIncarnation(): Incarnation {
    const { journal, merge, copyDays } = this.#options;
    return new Incarnation({
      ...{ db: this.#db, index: this.#index, contents: this.#contents, copies: this.#copies },
      ...{ unsettled: this.#unsettled, journal, merge, copyDays },
      nowSec: () => this.#surroundings.nowSec(),
      rights: () => this.#rights,
      // Later operations are applied on a full disk too, so that files can be removed and history freed.
      mayStayInLog: (thrown) => errnoOf(thrown) === Errno.ENOSPC,
      onDamage: (reason) => this.#damage.push(reason),
    });
  }

  /** What this copy did so far may be on others from now on. */
  share(): void {
    if (!this.#incarnation.documents.isShared) {
      this.#transactions.write(() => this.#incarnation.documents.share());
    }
    this.#isShared = true;
  }

  /** Files and directories that became others by themselves since the last time: by what was received, or where conflicts are. */
  takeChanged(): number[] {
    const changed = [...this.#changed];
    this.#changed = new Set();
    return changed;
  }

  /** Makes anew what is damaged of documents and of their tree, from what else there is. Adds to `damage` what that was. */
  mend(damage: string[]): void {
    this.#transactions.write(() => damage.push(...this.#incarnation.documents.mend()));
  }

  /**
   * Makes one step of history shorter in the documents and in the journal, in a transaction of its own, if there is one to
   * make: at once, or when there is nothing else to do. Says whether there was. What a snapshot or history shows is not
   * touched by it.
   */
  tidy(isIdle: boolean): boolean {
    if (this.#incarnation.documents.isUntidy(isIdle)) {
      this.#transactions.record(() => {
        this.#incarnation.documents.tidy(this.#index.seq, this.#surroundings.nowSec());
        return this.applied;
      });
    } else if (!isIdle || !this.#freePages.release()) return false;
    this.#checkpoints.note(TIDY_BYTES, 0);
    return true;
  }

  /** What a path takes on the disk, or what a purge of it would do. */
  report(question: Question): UsageReport | PurgeReport {
    return this.#collector.report(question);
  }

  /** Thins history and moves contents together; returns the packs that have space to free, what is damaged, and whether a full disk left work for another call. */
  collect(
    retention: Retention,
    purged?: readonly string[],
  ): { packs: number[]; problems: string[]; isMore: boolean } {
    this.#guard.recordCheckpoint();
    const problems: string[] = [];
    const nowSec = this.#surroundings.nowSec();
    this.#collector.beginRound(this.#disk.room?.().available);
    if (purged !== undefined) this.#collector.purge(purged);
    if (!this.#collector.isMore) this.#collector.dropParts();
    if (!this.#collector.isMore) this.#collector.thin(retention, nowSec);
    if (!mayBeBehind(this.#db, nowSec)) this.#transactions.write(() => this.#copies.noteNow(nowSec));
    const packs = this.#collector.move((reason) => problems.push(reason));
    const { isMore } = this.#collector;
    if (!isMore) {
      this.#incarnation.documents.collect();
      this.#freePages.collected();
    }
    return { packs, problems, isMore };
  }

  /** Begins to give up the contents of files that have not changed since that record. Each call of the result is a step, and says whether more are left. */
  evicting(seq: number): () => boolean {
    const eviction = new Eviction(this.#db, this.#chunks, this.#contents.reader, seq);
    return () => {
      // What was written becomes a version with the contents around it.
      this.#settleAll();
      let isLeft = false;
      this.#transactions.write(() => void (isLeft = eviction.step()));
      this.makeDurable();
      return isLeft;
    };
  }

  /**
   * Frees the space in packs that nobody reads any more, and says whether all of it is free. Chunks that the database
   * without its log still knows are found the next time.
   */
  removePacks(packs: readonly number[]): boolean {
    // A fetched chunk has its bytes before its row.
    this.#fetched.flush();
    this.checkpoint();
    return this.#checkpoints.isComplete && this.#collector.free(packs);
  }

  /**
   * Makes the database durable, so that the log need not hold what it has. The database's own log begins anew only if
   * nobody looks at an older state when it is called, nor, until the next transaction, at anything but the newest.
   */
  checkpoint(): void {
    this.#checkpoints.make(this.#unsettled.first);
    this.#log.forgetBefore(Math.min(this.#segment, this.#unsettled.firstSegment));
  }

  /**
   * Brings everything over and empties the database's own log, so that the database is whole while somebody goes on
   * reading it. False where somebody looks at an older state.
   */
  empty(): boolean {
    this.checkpoint();
    return this.#checkpoints.isComplete && this.#checkpoints.truncateWal();
  }

  /** Closes the files that the main isolate has removed from the log. */
  forgetDropped(): void {
    this.#log.forgetDropped();
  }

  /** Makes durable what was committed. */
  makeDurable(): void {
    this.#checkpoints.makeDurable();
  }

  /** Whether so much was applied since the last checkpoint that another is due. */
  get isCheckpointDue(): boolean {
    return this.#checkpoints.isDue;
  }

  [Symbol.dispose](): void {
    this.#incarnation.documents.free();
    this.#contents.close();
    this.#log.close();
    const { applied } = this;
    this.#guard.aroundClose(() => this.#db.close(), applied);
  }

  /** What operations do, as a transaction and a record of the journal. */
  #transaction(act: () => Pick<AppliedSome, "applied"> & Partial<AppliedSome>): void {
    this.#within(() => {
      const { applied, sec = this.#surroundings.nowSec() } = act();
      const updates = this.#incarnation.documents.commit(this.#index.seq, sec);
      // Who holds what is not known: files without a name go at the next start.
      this.#reconcile(this.#incarnation.documents.beyond(updates), applied, () => true);
      return applied;
    });
  }

  #within(act: () => number): void {
    this.#transactions.record(() => {
      const applied = act();
      this.#unsettled.write(this.#index);
      return applied;
    });
  }

  /** Makes the index show of these nodes what the tree shows. */
  #reconcile(nodes: Set<NodeId>, version: number, isHeld: (ino: number) => boolean): void {
    for (const ino of this.#incarnation.reconcile(nodes, version, isHeld)) {
      this.#changed.add(ino);
      this.#collector.noteShown(() => this.#index.node(ino)?.content);
    }
  }

  #bringFromFormat5(): void {
    const { documents } = this.#incarnation;
    this.#transaction(() => {
      documents.keepMerged();
      return { applied: this.applied };
    });
    this.#within(() => {
      this.#reconcile(documents.decideAnew(), this.applied, () => true);
      this.#index.removeMeta(IS_OF_FORMAT_5);
      return this.applied;
    });
    this.makeDurable();
  }

  /** Volumes of before did not hold some times in the index against those in the documents. */
  #showAll(): void {
    const { tree } = this.#incarnation.documents;
    for (let nodes = tree.after("", SHOWN_AT_ONCE); nodes.length > 0;) {
      this.#within(() => {
        this.#reconcile(new Set(nodes), this.applied, () => true);
        return this.applied;
      });
      nodes = tree.after(nodes[nodes.length - 1], SHOWN_AT_ONCE);
    }
  }
}
