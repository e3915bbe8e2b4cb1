import { backOffMs } from "../../../../os/mod.ts";
import { Slice } from "../../../../lib/async/turns.ts";
import { splitCompanion } from "../../../../state/store/sqlite_files.ts";
import type { Disk } from "../disk/disk.ts";
import { Replacer } from "../disk/replacer.ts";
import type { Watcher, Watches } from "../disk/watches.ts";
import { split } from "../entry.ts";
import { removeIndexFile } from "../index_files.ts";
import type { TreeCalls } from "../tree/tree_side.ts";
import type {
  FolderProgress,
  FolderReport,
  FolderSpec,
  FolderStatus,
  RightsCursor,
  ScanOptions,
  UnsyncedPath,
  UnsyncedQuery,
} from "../types.ts";
import { Backlog, type Deletion } from "../pending/backlog.ts";
import { findUnsynced } from "../pending/find_unsynced.ts";
import { errorStatus, folderStatus, type StatusFacts, unconfirmedOf } from "./folder_status.ts";
import { unsyncedFacts } from "./unsynced_facts.ts";
import { endFirstSync } from "./incoming_rules.ts";
import { ArrivalReads } from "../bases/arrival_reads.ts";
import { BaseIndex } from "../bases/base_index.ts";
import { WaitingDeletions } from "./waiting_deletions.ts";
import { Look, Marks } from "../pending/marks.ts";
import { endOldFileSearch, releaseOldFiles } from "./old_files.ts";
import { Pass, type PassOptions } from "./pass.ts";
import { unmarkRestingFiles } from "./send/growing_files.ts";
import { recoverSends } from "./send/recover_sends.ts";
import { Missing, Sides } from "./sides.ts";
import { noteJournalsSeen } from "./database/stale_journal.ts";
import { equalBlocks } from "./tree_block.ts";
import { walk } from "./walk.ts";
import { LongJobs } from "../pending/long_jobs.ts";
import { chunkIds, gearTable } from "../../../../state/chunks/mod.ts";
import { ContentChecks } from "../bases/content_checks.ts";
import { forgetRemovedHolds } from "./held_files.ts";
import type { Remote } from "../../../../lib/supervisor/mod.ts";
import { Exclusions } from "../ignore/exclusions.ts";
import { dismissMassDeletion } from "../bases/mass_deletion.ts";
import { acceptDamage } from "../bases/damage.ts";
import { dismissSilentEdits } from "../bases/silent_edits.ts";
import { dismissUndoneEdits } from "../bases/undone_edits.ts";
import { noteUnfinished } from "../bases/unfinished_times.ts";
import { OutsideLinks } from "../links/outside_links.ts";
import { noteStop } from "../bases/rollback.ts";
import { ThinFolder } from "../thin/thin_folder.ts";
import type { ThinSide } from "../tree/thin_side.ts";
import { KeptRights } from "../rights/kept_rights.ts";
import { RestoredRights } from "../rights/restored_rights.ts";
import {
  answerContinuation,
  awaitsDecision,
  type ContinuationQuestion,
  decideContinuation,
  endContinuation,
  isAccepted,
} from "../backup/continuation.ts";
import { noteLeftBehind } from "../backup/left_behind.ts";
import { RightsJournal } from "../rights/rights_journal.ts";

export interface SyncOptions extends Omit<FolderSpec, "admit" | "coverage" | "placeInVolume"> {
  readonly hasAdmit: boolean;
  readonly indexFile: string;
  /** Absolute paths that are never synced. */
  readonly excluded: readonly string[];
}

/** Events are gathered for this long. While a program only writes, for longer. */
const GATHER_MS = 5;
const WRITING_MS = 500;
/** Scans find what inotify cannot see, such as writes through a hard link from outside. */
const SCAN_MS = 3600_000;
const UNWATCHED_SCAN_MS = 60_000;
const AFTER_FAILURE = { firstMs: 500, lastMs: 5000 };
/** A restore point from a longer round counts as unfinished. */
const LONG_ROUND_MS = 2000;
const ROUNDS_MAX = 100;
const PENDING_MAX = 1000;

interface Waiter {
  done(): void;
  /** Those that have begun since it came. */
  rounds: number;
}

/** Keeps one folder in sync: it gathers the changes of both sides, and runs one pass at a time. */
export class FolderSync implements Watcher {
  readonly #options: SyncOptions;
  readonly #tree: TreeCalls;
  readonly #watches: Watches;
  readonly #onError: (error: string | undefined) => void;
  readonly #root: string;
  readonly #only: string | undefined;
  readonly #replacer: Replacer;
  readonly #exclusions: Exclusions;
  readonly #sides: Sides;
  readonly #thin: ThinFolder;
  readonly #backlog = new Backlog();
  readonly #reads = new ArrivalReads();
  readonly #rights = new RightsJournal();
  readonly #keptRights = new KeptRights();
  readonly #restored = new RestoredRights();
  readonly #links = new OutsideLinks();
  readonly #onReport: () => void;
  /** The state of rights and gaps that the backups know of. */
  #reported: string | undefined;
  #isScanned = false;
  readonly #contentChecks = new ContentChecks();
  readonly #jobs = new LongJobs((path) => this.#mark(path, Look.TREE, 0));
  #keys: PassOptions["keys"] & { readonly identity: string } | undefined;
  readonly #deletions: WaitingDeletions;
  readonly #stopping = new AbortController();
  #index: BaseIndex | undefined;
  #marks = new Marks();
  /** The marks that the running pass has taken. */
  #passMarks = new Marks();
  /** Work for the start of the next pass, from commands. */
  #orders: ((index: BaseIndex) => void | Promise<void>)[] = [];
  readonly #waiters = new Set<Waiter>();
  #running: Promise<void> | undefined;
  #timer: ReturnType<typeof setTimeout> | undefined;
  #dueMs = Infinity;
  #scanDueMs = 0;
  /** Retries do not run before this time, so that many failing files cannot take all of the processor. */
  #restedMs = 0;
  #failure: { readonly error: unknown; readonly count: number } | undefined;
  #isUnwatched = false;
  /** A command waits for the next scan, which must therefore see every edit that was made before. */
  #isScanAwaited = false;
  #scannedAt: string | undefined;
  /** While it is open, no pass runs. */
  #continuationQuestion: ContinuationQuestion | undefined;
  #lastError: string | undefined;
  /** When the oldest change was noticed that waits for the next round, and the oldest of the running round. */
  readonly #noticedMs = { next: Infinity, running: Infinity };
  #steps = 0;
  #unfinishedFiles: FolderProgress["unfinishedFiles"];
  /** The paths that a failed pass has changed but not made durable. With a base, a name that a power cut undoes would count as deleted. */
  #notDurable: ReadonlySet<string> = new Set();

  constructor(
    options: SyncOptions,
    tree: TreeCalls,
    thinSide: Remote<ThinSide>,
    watches: Watches,
    onError: (error: string | undefined) => void,
    onReport: () => void,
  ) {
    const { isSingle, folder, name } = options;
    this.#options = options;
    this.#tree = tree;
    this.#watches = watches;
    this.#onError = onError;
    this.#onReport = onReport;
    [this.#root, this.#only] = isSingle ? [split(folder)[0] || "/", split(folder)[1]] : [folder, undefined];
    this.#replacer = new Replacer(name, this.#root);
    this.#exclusions = new Exclusions(options.backup);
    this.#deletions = new WaitingDeletions(this.#backlog, tree, Boolean(options.backup));
    this.#sides = new Sides({
      folder,
      path: options.path,
      direction: options.direction,
      thin: options.thin,
      backup: options.backup,
      isSingle,
      root: this.#root,
      tree,
      signal: this.#stopping.signal,
      watch: (disk) => watches.add(this, disk.directory(""), ""),
      onStep: () => void this.#steps++,
    });
    this.#thin = new ThinFolder({
      staysThin: options.thin ?? false,
      volume: thinSide,
      tree,
      backlog: this.#backlog,
      replacer: this.#replacer,
      signal: this.#stopping.signal,
      onStep: () => void this.#steps++,
    });
    this.#mark("", Look.ALL, 0);
  }

  noticed(path: string, { isDeep, isOngoing }: { isDeep: boolean; isOngoing: boolean }): void {
    const only = this.#only;
    if (
      only !== undefined && path !== "" && path.split("/", 1)[0] !== only &&
      splitCompanion(path).database !== only
    ) return;
    if (path.includes(".lux9-new-") || path.includes(".lux9-old-")) return;
    if (isOngoing) this.#contentChecks.written(path);
    this.#mark(path, isDeep ? Look.FOLDER_BELOW : 0, isOngoing ? WRITING_MS : GATHER_MS);
  }

  /** The tree has changed at these paths. */
  changed(changes: readonly (readonly [path: string, isDeep: boolean])[]): void {
    for (const [path, isDeep] of changes) {
      this.#mark(path, isDeep ? Look.TREE | Look.TREE_BELOW : Look.TREE, 0);
    }
  }

  /** Compares everything, and resolves when nothing is left that can be done now. */
  scan({ withTree = true, isThorough }: ScanOptions): Promise<void> {
    if (isThorough) this.#contentChecks.requestAll();
    this.#backlog.busy.hurry();
    this.#isScanAwaited = true;
    this.#mark("", withTree ? Look.ALL : Look.FOLDER_BELOW, 0);
    return this.settled();
  }

  /** Resolves when the changes so far have been copied, or are held or shown as problems. */
  settled(): Promise<void> {
    this.#watches.read();
    if (this.#stopping.signal.aborted) return Promise.resolve();
    this.#schedule(0);
    return new Promise((done) => this.#waiters.add({ done, rounds: 0 }));
  }

  /** Lets the held deletions go, or else other changes that wait for the user, or accepts another directory at the folder's path. */
  confirm(): Promise<void> {
    if (this.#continuationQuestion && !this.#failure) return this.#answerContinuation("confirmed");
    const held = { ...this.#deletions.held };
    this.#sides.acceptsOther = this.#failure?.error instanceof Missing;
    const { question, paths = [] } = unconfirmedOf(this.#statusFacts()) ?? {};
    this.#orders.push(async (index) => {
      if (question === undefined) {
        dismissMassDeletion(index);
        dismissSilentEdits(index);
        dismissUndoneEdits(index);
      }
      if (question === "send deleted") releaseOldFiles(index, new Set(paths));
      for (const path of paths) {
        if (question === "send ignored") index.setHold(path, "released");
        else if (question === "accept damage") acceptDamage(index, path);
        else if (question !== "send deleted") this.#backlog.released.add(path);
        this.#marks.add(path, Look.ALL);
      }
      await this.#deletions.confirm(index, held);
    });
    return this.settled();
  }

  /**
   * Repairs the damaged files, or deletes the held old files, or else undoes the held deletions and the changes that the direction
   * keeps back. Without a base, both sides keep all they have.
   */
  async revert(): Promise<void> {
    // After a start, the held deletions are known only once a pass has found them again.
    await this.settled();
    if (this.#continuationQuestion && !this.#failure) return this.#answerContinuation("reverted");
    // While deletions are held, the status names only those.
    if (this.#options.direction !== "send-only" && this.#deletions.heldSide === undefined) {
      const damaged = this.#backlog.damagedPaths();
      if (damaged.length > 0) return this.#review(damaged, this.#backlog.repairing);
      const { question, paths = [] } = unconfirmedOf(this.#statusFacts()) ?? {};
      if (question === "send deleted") return this.#review(paths, this.#backlog.discarding);
    }
    const paths = this.#deletions.heldPaths();
    if ((this.#options.direction ?? "both") !== "both") paths.push(...this.#backlog.pathsOf("unsynced"));
    this.#orders.push((index) => {
      for (const path of paths) {
        index.forget(path);
        this.#marks.add(path, Look.ALL);
      }
    });
    return this.settled();
  }

  /** Has the next pass look at these paths, and find them in a set of the backlog. */
  #review(paths: readonly string[], ordered: Set<string>): Promise<void> {
    this.#orders.push(() => {
      for (const path of paths) {
        ordered.add(path);
        this.#marks.add(path, Look.ALL);
      }
    });
    return this.settled();
  }

  #answerContinuation(answer: "confirmed" | "reverted"): Promise<void> {
    this.#orders.push((index) => {
      answerContinuation(index, answer);
      this.#marks.add("", Look.ALL);
    });
    return this.settled();
  }

  status(): FolderStatus {
    return folderStatus(this.#statusFacts(), this.progress());
  }

  progress(awaitedMs?: number): FolderProgress {
    if (awaitedMs !== undefined) {
      const { busy, busyDatabases } = this.#backlog;
      busy.awaitedMs = Math.max(busy.awaitedMs, awaitedMs - performance.timeOrigin);
      for (const one of busyDatabases.values()) one.hurry(awaitedMs - performance.timeOrigin);
    }
    this.#watches.read();
    if (this.#thin.hasSuspects) this.#mark("", 0, 0);
    const { failures, sinceMs } = this.#backlog.tally();
    const isSynced = this.#isSettled() && sinceMs === Infinity;
    const { state = isSynced ? "synced" : "syncing", reason } = errorStatus(this.#statusFacts()) ?? {};
    const { next, running } = this.#noticedMs;
    const now = performance.now();
    const nowMs = performance.timeOrigin + now;
    const lookedMs = performance.timeOrigin + Math.min(now, next, running);
    const copiedMs = state === "held" ? lookedMs : Math.min(lookedMs, performance.timeOrigin + sinceMs);
    const unfinished = this.#unfinishedFiles?.length ? { unfinishedFiles: this.#unfinishedFiles } : {};
    return { state, reason, failures, nowMs, lookedMs, copiedMs, steps: this.#steps, ...unfinished };
  }

  findUnsynced(query: UnsyncedQuery): Promise<UnsyncedPath | undefined> {
    const facts = unsyncedFacts(this.#root, this.#tree, () => this.#index);
    return findUnsynced({ ...facts, items: this.#backlog.items, held: this.#deletions.held }, query);
  }

  pendingPaths(): string[] {
    this.#watches.read();
    const retried = this.#backlog.items.entries().flatMap(([path, { kind }]) =>
      kind === "retry" ? [path] : []
    );
    return [retried, this.#marks.paths(), this.#passMarks.paths()]
      .flatMap((paths) => paths.take(PENDING_MAX).toArray());
  }

  report(cursors: readonly RightsCursor[]): FolderReport {
    const isScanned = this.#isScanned && performance.now() - this.#noticedMs.running < LONG_ROUND_MS;
    const gaps = this.#gaps();
    if (!this.#rights.isUsed) this.#reported = this.#reportState();
    // The backup must hear of the end of this round.
    if (!isScanned || this.#reported !== this.#reportState()) this.#reported = undefined;
    return {
      isScanned,
      gaps,
      unfinished: this.#backlog.unfinishedCopies(),
      rights: this.#rights.since(cursors),
    };
  }

  #gaps(): FolderReport["gaps"] {
    if (this.#continuationQuestion) return [{ kind: "held", count: 1, paths: [""] }];
    return this.#backlog.gaps(this.#deletions.held.tree > 0);
  }

  #reportState(): string {
    return JSON.stringify([this.#rights.serial, this.#gaps()]);
  }

  /** Tells the backups if a round has changed rights or gaps. The first round does, since they may not know this folder yet. */
  #announceReport(): void {
    const isFirst = !this.#isScanned;
    this.#isScanned = this.#failure === undefined;
    if (this.#failure) return this.#rights.found(undefined);
    if (!isFirst && !this.#rights.isUsed) return;
    const state = this.#reportState();
    if (state !== this.#reported) this.#onReport();
    this.#reported = state;
  }

  #statusFacts(): StatusFacts {
    return {
      options: this.#options,
      index: this.#index,
      backlog: this.#backlog,
      deletions: this.#deletions,
      thin: this.#thin,
      jobs: this.#jobs,
      links: this.#links,
      contentChecks: this.#contentChecks,
      failure: this.#failure,
      continuationQuestion: this.#continuationQuestion,
      isScanned: this.#isScanned,
      notice: this.#sides.notice ?? this.#restored.notice ?? this.#keptRights.notice,
      unwatched: this.#isUnwatched
        ? { scanSeconds: UNWATCHED_SCAN_MS / 1000, scannedAt: this.#scannedAt }
        : undefined,
    };
  }

  #isSettled(): boolean {
    return this.#running === undefined && !this.#jobs.isBusy && this.#marks.isEmpty &&
      this.#orders.length === 0 &&
      this.#deletions.dueMs === Infinity && this.#backlog.dueMs(true) === Infinity;
  }

  async stop(): Promise<void> {
    this.#stopping.abort();
    clearTimeout(this.#timer);
    await this.#running;
    await this.#jobs.keepOnly(() => false);
    this.#watches.remove(this);
    await this.#reads.close(this.#index);
    this.#replacer.close();
    this.#restored.close();
    // With the keys, both sides have been opened, so an earlier power cut has been allowed for.
    if (this.#index && this.#keys) noteStop(this.#index);
    this.#closeIndex();
    for (const waiter of this.#waiters) this.#wake(waiter);
  }

  #wake(waiter: Waiter): void {
    this.#waiters.delete(waiter);
    waiter.done();
  }

  #mark(path: string, look: number, afterMs: number): void {
    this.#marks.add(path, look);
    this.#thin.marked(path);
    if (this.#noticedMs.next === Infinity) this.#noticedMs.next = performance.now();
    if (!this.#failure) this.#schedule(afterMs);
    else if (this.#dueMs === Infinity) this.#schedule(AFTER_FAILURE.firstMs);
  }

  #schedule(afterMs: number): void {
    const dueMs = performance.now() + afterMs;
    if (dueMs >= this.#dueMs || this.#stopping.signal.aborted) return;
    this.#dueMs = dueMs;
    if (this.#running === undefined) this.#arm();
  }

  #arm(): void {
    clearTimeout(this.#timer);
    this.#timer = setTimeout(() => {
      this.#dueMs = Infinity;
      this.#running = Promise.resolve().then(() => this.#run());
    }, Math.max(0, this.#dueMs - performance.now()));
  }

  async #run(): Promise<void> {
    const startMs = performance.now();
    for (const waiter of this.#waiters) if (waiter.rounds === 0 || !this.#jobs.isBusy) waiter.rounds++;
    this.#noticedMs.running = this.#noticedMs.next;
    this.#noticedMs.next = Infinity;
    try {
      await this.#round().catch((thrown) => {
        if (!BaseIndex.isDamage(thrown)) throw thrown;
        this.#closeIndex();
        removeIndexFile(this.#options.indexFile);
        return this.#round();
      });
      this.#failure = undefined;
    } catch (error) {
      this.#failure = { error, count: (this.#failure?.count ?? 0) + 1 };
      if (!(error instanceof Missing)) this.#closeIndex();
      this.#backlog.clear();
      this.#marks.add("", Look.ALL);
      await this.#thin.interrupted();
    }
    await this.#jobs.keepOnly((path) => this.#backlog.isRetried(path));
    this.#running = undefined;
    this.#noticedMs.running = Infinity;
    if (this.#marks.isEmpty) this.#noticedMs.next = Infinity;
    if (this.#stopping.signal.aborted) return;
    const nowMs = performance.now();
    this.#restedMs = nowMs + Math.min(3 * (nowMs - startMs), 60_000);
    const retryMs = Math.min(this.#backlog.dueMs(true), Math.max(this.#backlog.dueMs(), this.#restedMs));
    this.#dueMs = this.#failure
      ? nowMs + Math.max(backOffMs(AFTER_FAILURE, this.#failure.count), this.#restedMs - nowMs)
      : Math.min(this.#dueMs, retryMs, this.#deletions.dueMs, this.#scanDueMs, this.#backlog.busy.restDueMs);
    if (this.#thin.lastError) this.#dueMs = Math.min(this.#dueMs, this.#restedMs + AFTER_FAILURE.lastMs);
    if (this.#waiters.values().some(({ rounds }) => rounds === 0)) this.#dueMs = nowMs;
    this.#arm();
    this.#announceReport();
    const problem = errorStatus(this.#statusFacts())?.reason;
    if (problem !== this.#lastError) this.#onError(this.#lastError = problem);
    // A folder that programs change all the time never settles.
    const isOver = this.#failure !== undefined || this.#isSettled();
    for (const waiter of this.#waiters) {
      if (waiter.rounds > 0 && (isOver || waiter.rounds >= ROUNDS_MAX)) this.#wake(waiter);
    }
  }

  async #round(): Promise<void> {
    const index = this.#index ??= new BaseIndex(this.#options.indexFile, (path) => this.#thin.changed(path));
    const opened = await this.#sides.open(index);
    using disk = opened.disk;
    index.onSet = (path, isMoved, kind) => {
      this.#rights.touched(path, isMoved);
      if (isMoved || kind === "symlink") this.#links.touched(path);
    };
    this.#rights.found(disk);
    this.#replacer.author = opened.author;
    if (this.#keys?.identity !== opened.identity) {
      await this.#jobs.keepOnly(() => false);
      // A Worker that died has left these.
      await this.#tree.dropUnfinished();
      this.#restored.open(await this.#tree.placeInVolume());
      if (this.#options.direction !== "send-only" && index.children("").length === 0) {
        this.#restored.applyToTop(disk);
      }
      this.#keys = { identity: opened.identity, gear: gearTable(opened.key), idOf: chunkIds(opened.key) };
    }
    this.#reads.store(index);
    if (opened.needsScan) {
      const slice = new Slice();
      await this.#reads.resume(disk, index, () => slice.yieldIfDue());
      this.#deletions.mayBeClone = disk.isLikeFat && !this.#options.isSingle;
      if (disk.isLikeFat) this.#contentChecks.requestAll();
      this.#backlog.clear();
      this.#marks.add("", Look.ALL);
    }
    await this.#thin.begin(
      { disk, index },
      `${opened.opening.id} ${opened.identity}`,
      opened.isThin && !this.#only,
    );
    for (const path of this.#thin.takeSuspects({ disk, index })) this.#marks.add(path, 0);
    for (const order of this.#orders.splice(0)) await order(index);
    if (performance.now() >= this.#scanDueMs) this.#marks.add("", Look.ALL);
    if (await this.#waitsForAnswer(disk, index)) return;
    if (this.#contentChecks.prepare(disk, index)) this.#marks.add("", Look.FOLDER_BELOW);
    const isScan = (this.#marks.look & Look.FOLDER_BELOW) !== 0;
    if (isScan) this.#isUnwatched = disk.isShared;
    // The target of a link can change without an event in the folder.
    if (isScan) this.#links.touched("");
    const isFull = isScan && (this.#marks.look & Look.TREE_BELOW) !== 0;
    const wasUnwatched = this.#isUnwatched;
    if (isFull) forgetRemovedHolds(disk, index);
    const beganAt = new Date().toISOString();
    await this.#pass(disk, index, new Map());
    if (isScan) this.#scannedAt = beganAt;
    endFirstSync(index, this.#backlog);
    endOldFileSearch(disk, index, this.#backlog);
    if (isFull) noteJournalsSeen(index);
    this.#replacer.dropPartials(disk, () => this.#backlog.pathsOf("retry"));
    if (isFull || this.#isUnwatched && !wasUnwatched) {
      this.#scanDueMs = performance.now() + (this.#isUnwatched ? UNWATCHED_SCAN_MS : SCAN_MS);
    }
    const deleting = await this.#deletions.takeDue(index, () => isAccepted(index));
    if (deleting.size > 0) {
      await this.#pass(disk, index, deleting);
      this.#deletions.afterPass();
    }
    if (this.#backlog.deletions("tree").size === 0) endContinuation(index);
    this.#unfinishedFiles = noteUnfinished(index, this.#backlog.busy.unfinished, Date.now());
    const { excluded } = this.#options;
    await this.#links.update(index, {
      disk,
      root: realPath(this.#root),
      excluded,
      signal: this.#stopping.signal,
    });
    this.#rights.finish(disk);
    this.#keptRights.forgetRepaired(disk, isScan);
    if (isFull) this.#thin.changed("");
    await this.#thin.finish({ disk, index });
  }

  /** Decides about a folder that has just been joined to a backup. Each full scan brings an open question up to date. */
  async #waitsForAnswer(disk: Disk, index: BaseIndex): Promise<boolean> {
    if (!awaitsDecision(index)) {
      this.#continuationQuestion = undefined;
      return false;
    }
    if (!this.#continuationQuestion || this.#marks.look & Look.FOLDER_BELOW) {
      const pass = this.#newPass(disk, index, new Map());
      const { question, notice } = await decideContinuation({
        options: pass.options,
        yieldIfDue: () => pass.yieldIfDue(),
        equalBlocks: (path, entry, file) => equalBlocks(pass, path, entry, file),
      }, this.#options.folder);
      this.#continuationQuestion = question;
      this.#sides.notice = notice;
      this.#deletions.held.tree = question?.files ?? 0;
      this.#scanDueMs = performance.now() + SCAN_MS;
    }
    this.#marks = new Marks();
    this.#deletions.dueMs = Infinity;
    this.#backlog.busy.restDueMs = Infinity;
    if (!this.#continuationQuestion) this.#marks.add("", Look.ALL);
    return this.#continuationQuestion !== undefined;
  }

  #newPass(disk: Disk, index: BaseIndex, deleting: ReadonlyMap<string, Deletion>): Pass {
    const { direction = "both", hasAdmit } = this.#options;
    const root = realPath(this.#root);
    const excluded = this.#options.excluded.flatMap((one) =>
      one.startsWith(`${root}/`) ? [one.slice(root.length + 1)] : []
    );
    return new Pass({
      disk,
      index,
      direction,
      hasAdmit,
      excluded,
      deleting,
      exclusions: this.#exclusions,
      tree: this.#tree,
      backlog: this.#backlog,
      replacer: this.#replacer,
      only: this.#only,
      jobs: this.#jobs,
      reads: this.#reads,
      thin: this.#thin,
      rights: this.#rights,
      restored: this.#restored,
      keptRights: this.#keptRights,
      keys: this.#keys!,
      signal: this.#stopping.signal,
      mark: (path, look) => this.#mark(path, look, 0),
      onStep: () => void this.#steps++,
      laterMarks: () => (this.#watches.read(), this.#marks),
      unwatch: (dir) => this.#watches.remove(this, dir),
      watch: (dir) =>
        void (this.#isUnwatched = !this.#watches.add(this, disk.directory(dir), dir) || this.#isUnwatched),
    });
  }

  async #pass(disk: Disk, index: BaseIndex, deleting: ReadonlyMap<string, Deletion>): Promise<void> {
    const nowMs = performance.now();
    const marks = this.#passMarks = this.#marks;
    this.#marks = new Marks();
    // After a failure, this pass stands in for the one that a command may be waiting for.
    const isAwaited = this.#isScanAwaited || this.#failure !== undefined;
    this.#isScanAwaited = false;
    this.#backlog.begin(
      marks,
      (path, item) => deleting.has(path) || item.kind === "retry" && item.dueMs <= nowMs + 1,
    );
    const pass = this.#newPass(disk, index, deleting);
    for (const path of this.#notDurable) pass.touched.add(path);
    try {
      // The first pass after a start or a failure looks at everything.
      if (marks.look === Look.ALL) await recoverSends(pass);
      try {
        if (!marks.isEmpty) await walk(pass, marks, { trustsCache: !isAwaited });
      } catch (thrown) {
        // A stop keeps the work that is done.
        if (thrown === this.#stopping.signal.reason) await pass.commit();
        throw thrown;
      }
      await noteLeftBehind(pass);
      await unmarkRestingFiles(pass);
      await pass.commit();
    } finally {
      this.#notDurable = pass.touched;
      this.#passMarks = new Marks();
      await pass.abandon();
      this.#backlog.end();
    }
  }

  #closeIndex(): void {
    try {
      this.#index?.[Symbol.dispose]();
    } finally {
      this.#index = undefined;
    }
  }
}

function realPath(path: string): string {
  try {
    return Deno.realPathSync(path);
  } catch {
    // The pass reports a folder that cannot be opened.
    return path;
  }
}
