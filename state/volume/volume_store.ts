import { Errno, NineError, type Principal, reasonOf } from "../../9p/mod.ts";
import { ChunkReader, type Content, decodeDescriptor, Packs } from "../chunks/mod.ts";
import { diskFull, realDisk } from "../disk/mod.ts";
import { DATABASE, PACKS } from "../guard/mod.ts";
import type { Log } from "../log/mod.ts";
import type { LeftFile, Logged, Operation } from "../operation/mod.ts";
import { IndexReader, isPartName } from "../store/mod.ts";
import { CollectionScheduler } from "./space/collection_scheduler.ts";
import type { ExchangePort } from "./copies/exchange_port.ts";
import { frozenIndex, lacksRoomToRead } from "./index/frozen_index.ts";
import { IndexProgress } from "./index/index_progress.ts";
import { ChangeGate } from "./change_gate.ts";
import { GroupCommit } from "./group_commit.ts";
import {
  COPY_DAYS,
  type FromWorker,
  type News,
  RETENTION,
  type Retention,
  type Rights,
  type Waiting,
} from "./messages.ts";
import { now } from "./now.ts";
import { OnDemand } from "./copies/on_demand.ts";
import { ExchangePorts } from "./copies/exchange_ports.ts";
import { OpenWrites } from "./copies/open_writes.ts";
import { type Opened, openVolume } from "./opening.ts";
import type { Bounds, VolumeStoreOptions } from "./options.ts";
import { Questions } from "./questions.ts";
import type { Reports } from "./reports.ts";
import { isReceiveOnlyAt, markReader, markReceiveOnly } from "./reader_mark.ts";
import { IncomingChanges } from "./copies/incoming_changes.ts";
import { IdleWatch } from "./supervision/idle_watch.ts";
import { Snapshots } from "./snapshots.ts";
import type { FreeSpace } from "./space/free_space.ts";
import { LogWriter } from "./space/log_writer.ts";
import { LogShrinker } from "./space/log_shrinker.ts";
import type { StateWorker } from "./supervision/state_worker.ts";
import { statusOf } from "./status.ts";
import { VolumeEvents } from "./volume_events.ts";

/** The operations that a receive-only replica accepts. `settle` and `forget` finish earlier ones. */
const CHANGES_NO_FILE = new Set<Operation["kind"]>(["receive", "settle", "forget", "snapshot", "unsnapshot"]);

const DAY_SEC = 24 * 3600;

/**
 * The main isolate's side of a volume. It appends to the log, and reads the index, the log and the packs, all
 * synchronously. The Worker applies the log in the background.
 */
export class VolumeStore {
  readonly events = new VolumeEvents();
  // For programs that use the released interface: one listener each for the event of the same name.
  onRenewed: (() => void) | undefined;
  onRecords: (() => void) | undefined;
  onWanted: (() => Promise<void>) | undefined;
  onSnapshot: (() => void) | undefined;
  onRestored: ((changed?: ReadonlySet<number>) => void) | undefined;
  onLost: ((ino: number, number: number, reason: string) => void) | undefined;
  onClosing: (() => void) | undefined;
  onDamaged: (() => void) | undefined;
  heldFiles: (() => number[]) | undefined;
  /** Counts the files whose changes are in no record yet, and the bytes written to them. */
  unrecorded: (() => { files: number; bytes: number }) | undefined;
  readonly contents: ChunkReader;
  readonly log: Log;
  /** The number of the last operation before this opening. */
  readonly openedAfter: number;
  readonly left: readonly LeftFile[];
  readonly lock: Deno.FsFile;
  readonly state: StateWorker;
  readonly openWrites: OpenWrites;
  readonly #space: FreeSpace;
  readonly #writer: LogWriter;
  readonly #shrinker: LogShrinker;
  readonly #progress: IndexProgress;
  readonly #groupCommit: GroupCommit;
  readonly #idleWatch: IdleWatch;
  readonly #gate = new ChangeGate();
  readonly #snapshots: Snapshots;
  readonly #collections: CollectionScheduler;
  readonly #questions: Questions;
  readonly #incoming: IncomingChanges;
  readonly #exchanges: ExchangePorts;
  readonly #onDemand: OnDemand;
  #index: IndexReader | undefined;
  /** Whether the index is open as immutable, which allows no writer. */
  #isFrozen = false;
  /** Caches `hasAbsent` until the next renewal. */
  #hasAbsent: boolean | undefined;
  #isReceiveOnly: boolean | undefined;
  #retention: Retention;
  #nextIno: number;
  #nextEid: number;
  #onClosed: (() => void) | undefined;
  /** A Worker has died, and the next one has not opened the database yet. */
  #isSuccessorDue = false;

  private constructor(
    readonly folder: string,
    { log, left, lock, state, space, needless }: Opened,
    readonly options: VolumeStoreOptions,
  ) {
    const { renewed, records, wanted, snapshot, restored, lost, closing, damaged } = this.events;
    renewed.subscribe(() => this.onRenewed?.());
    records.subscribe(() => this.onRecords?.());
    wanted.subscribe(() => this.onWanted?.());
    snapshot.subscribe(() => this.onSnapshot?.());
    restored.subscribe((changed) => this.onRestored?.(changed));
    lost.subscribe((ino, number, reason) => this.onLost?.(ino, number, reason));
    closing.subscribe(() => this.onClosing?.());
    damaged.subscribe(() => this.onDamaged?.());
    this.log = log;
    this.openedAfter = log.last;
    this.left = left;
    this.lock = lock;
    this.state = state;
    this.#space = space;
    this.#retention = retentionOf(options.retention);
    this.#questions = new Questions(state);
    this.#writer = new LogWriter(log, space, options.spoolAfterBytes);
    const openWrites = this.openWrites = new OpenWrites({
      last: () => log.last,
      isFollowed: () => this.#groupCommit.isHurried || this.#exchanges.isAnySoon,
      onReleased: (from, to) => state.say({ kind: "together", from, to }),
    });
    this.#progress = new IndexProgress({
      log,
      index: () => this.index,
      flush: (number) => {
        openWrites.need(number);
        return this.#groupCommit.flush();
      },
      behindMax: options.behindMax,
      isFollowed: () => this.#groupCommit.isHurried,
      onTrouble: (message) => options.onTrouble?.(message),
    });
    this.#groupCommit = new GroupCommit({
      log,
      gatherMs: options.gatherMs,
      onSynced: (last) => state.say({ kind: "logged", last: openWrites.applicable(last) }),
      onTrouble: (error) => this.#progress.trouble(error),
    });
    this.#idleWatch = new IdleWatch({
      state,
      restMs: options.restMs,
      isBusy: () => this.#isBusy(),
      isFollowed: () => this.#groupCommit.isHurried,
    });
    this.#exchanges = new ExchangePorts(state, log, this.#progress, openWrites);
    this.#onDemand = new OnDemand({
      say: (message) => state.say(message),
      isCarried: () => this.#exchanges.isAny,
      meet: (search) => this.events.wanted.emitAndWait(search),
      waitMs: options.waitMs,
    });
    const parts = {
      ...{ log, state, progress: this.#progress, gate: this.#gate, openWrites },
      index: () => this.index,
      append: (operation: Operation) => this.append(operation).number,
      caughtUp: (number?: number) => this.caughtUp(number),
      settle: () => this.events.snapshot.emit(),
      heldFiles: () => this.heldFiles?.() ?? [],
    };
    this.#snapshots = new Snapshots({
      ...parts,
      collecting: () => this.#collections.running,
      checkRoom() {
        if (space.waiting.size > 0) throw diskFull(folder);
      },
    });
    this.#shrinker = new LogShrinker({
      ...{ ...parts, space },
      begin: () => state.say({ kind: "shrink" }),
      dropped: () => state.isRunning && state.say({ kind: "dropped" }),
    });
    this.#shrinker.applied(needless);
    if (!state.isRunning) void this.#shrinker.dropAll();
    this.#incoming = new IncomingChanges({ ...parts, mergeRefusal: () => options.mergeRefusal?.() });
    const { index } = this;
    this.#nextIno = even(Number(index.lastIno()));
    this.#nextEid = even(Number(index.lastEid()));
    this.contents = new ChunkReader({
      packs: new Packs(realDisk(folder), PACKS),
      index: {
        find: (id) => this.index.chunks.find(id),
        isAbsent: (id) => this.index.chunks.isAbsent(id),
      },
      key: index.meta("key") as Uint8Array,
      onDamaged: () => this.events.damaged.emit(),
    });
    state.listen({
      took: (message) => {
        const isTaken = this.#readingIndex(() => this.#take(message));
        if (!isTaken && message.kind === "applied" && message.waits) state.say({ kind: "renewed" });
      },
      applied: () => this.#index?.applied ?? 0,
      starting: () => {
        space.makeRoom("applying");
        if (this.#isFrozen && !lacksRoomToRead(folder)) this.#reopen();
        // If a killed Worker had the last connection, SQLite would checkpoint behind the page guard's back.
        this.#readingIndex(() => this.index);
        if (this.#isFrozen) throw diskFull(folder);
      },
      woke: (damage) => {
        this.#progress.started();
        for (const reason of damage) options.onTrouble?.(reason);
        if (this.#isSuccessorDue) this.#succeeded();
        this.#idleWatch.worked();
        this.#idleWatch.watch();
      },
      stayed: () => {
        // Another process, such as verify, may be reading an older state. Try again later.
        this.#idleWatch.worked();
        this.#idleWatch.watch();
      },
      rested: () => {
        this.#reopen();
        void this.#shrinker.dropAll();
        options.onRested?.();
      },
      failed: (error) => {
        if (error.errno === Errno.ENOSPC) space.release("applying");
        this.#progress.unstarted(error);
        this.#failAll(error);
        this.#progress.trouble(error);
        this.#onClosed?.();
      },
      died: (error) => this.#died(error),
    });
    this.#collections = new CollectionScheduler({
      ...{ ...parts, space },
      endSegment: () => log.endSegment(),
      shrink: (settles) => this.#shrinker.shrink(settles),
      begin: (purged) => state.say({ kind: "collect", retention: this.#retention, purged }),
      isBoundedBySize: () => this.#retention.bytesMax !== undefined,
    });
    this.#idleWatch.watch();
  }

  /**
   * Opens a volume, or creates one in an empty folder. Replays the unapplied log first; a cleanly closed
   * volume opens at once, without a Worker.
   */
  static open(folder: string, options: VolumeStoreOptions = {}): Promise<VolumeStore> {
    return openVolume(folder, options, (opened) => new VolumeStore(folder, opened, options));
  }

  /** The index as of its last renewal. */
  get index(): IndexReader {
    if (this.#index !== undefined) return this.#index;
    const frozen = this.state.worker === undefined ? frozenIndex(this.folder) : undefined;
    this.#isFrozen = frozen !== undefined;
    return this.#index = new IndexReader(frozen ?? `${this.folder}/${DATABASE}`);
  }

  nextIno(): number {
    return this.#nextIno += 2;
  }

  nextEid(): number {
    return this.#nextEid += 2;
  }

  append(operation: Operation): Logged {
    if (this.state.options.rights?.isReader && operation.kind !== "receive") {
      throw new NineError("EROFS", "This copy is for reading: its member may not change the volume");
    }
    if (!CHANGES_NO_FILE.has(operation.kind) && this.isReceiveOnly) {
      throw new NineError(
        "EROFS",
        "This copy is receive-only: change the file on another node, or run lux9 subscribe VOLUME --no-receive-only",
      );
    }
    const logged = this.#writer.append(operation);
    this.#groupCommit.begin();
    if (operation.kind !== "receive") this.#idleWatch.changed();
    this.#collections.changed();
    if (operation.kind === "unlink" && isPartName(operation.name)) this.#collections.partRemoved();
    return logged;
  }

  readLogged(segment: number, position: number, into: Uint8Array): void {
    this.log.read(segment, position, into);
  }

  openContent(content: Uint8Array): Content {
    return this.contents.open(decodeDescriptor(content));
  }

  /** Whether any chunk is absent. */
  get hasAbsent(): boolean {
    return this.#hasAbsent ??= this.index.chunks.hasAbsent;
  }

  /**
   * Whether a chunk that these bytes of a content need is absent. With `withLists`, any of the content's
   * lists counts too.
   */
  lacks(content: Uint8Array, start: number, end: number, withLists = false): boolean {
    try {
      return !this.contents.lacking(decodeDescriptor(content), start, end, withLists).next().done;
    } catch {
      // Damaged chunks do not count as absent.
      return false;
    }
  }

  /** Fetches those chunks from other replicas. Throws ENOSPC if there is no room for them. */
  async fetch(
    content: Uint8Array,
    start: number,
    end: number,
    signal: AbortSignal,
    withLists = false,
  ): Promise<void> {
    const { size } = decodeDescriptor(content);
    this.#space.admitBeside(Math.min(end, size) - Math.min(start, size));
    await this.#onDemand.fetch({ descriptor: content, size, start, end, withLists }, signal);
  }

  async sync(): Promise<void> {
    await this.log.sync();
  }

  behind(): Promise<void> | undefined {
    const { closing } = this.#gate;
    if (closing === undefined) return this.#progress.behind() ?? this.#shrinker.relief();
    const { stuck } = this.#progress;
    if (stuck !== undefined) throw stuck;
    return closing.done.promise;
  }

  paused(): Promise<void> | undefined {
    // Reads continue even if the Worker is stuck, as on a full disk.
    return this.#progress.stuck ? undefined : this.#gate.closing?.done.promise;
  }

  /** The name of the node behind each author of versions. */
  nodeNames(): ReadonlyMap<string, string> {
    return this.index.nodeNames(this.state.options.rights);
  }

  /** Resolves when the index has every operation up to `number`, by default the last. */
  caughtUp(number: number = this.log.last): Promise<void> {
    return this.#progress.caughtUp(number);
  }

  lag(): Promise<void> | undefined {
    const { last } = this.log;
    if (this.index.applied >= last) return undefined;
    // The error is reported elsewhere, and the index is still readable as it is.
    return this.#progress.caughtUp(last).catch(() => {});
  }

  space(): { bytes: number; free: number } {
    return this.#space.left();
  }

  /** Whether the volume refuses new data for lack of room, or keeps writes in its log for that reason. */
  get isFull(): boolean {
    return this.#space.isFull || this.#progress.stuck?.errno === Errno.ENOSPC;
  }

  /** Collects garbage: expired history, and unreferenced contents. */
  collect(): Promise<void> {
    return this.#collections.collect();
  }

  /** Deletes the old versions of all files that are or were at or below a path, and erases their bytes. */
  purge(path: readonly string[]): Promise<void> {
    return this.#collections.purge(path);
  }

  /** Reports a path's disk usage, or the effect of purging it. */
  async report<About extends keyof Reports>(about: About, path: readonly string[]): Promise<Reports[About]> {
    // The preview of a purge must not show less than the purge then deletes.
    const isBehind = about === "purge" && !await this.#collections.catchUp();
    await this.lag();
    this.#progress.checkAlive();
    return { ...await this.#questions.ask(about, path), ...isBehind && { isBehind } };
  }

  /** Sets the bounds on history. */
  retain(bounds: Bounds): void {
    this.#retention = retentionOf(bounds);
    this.#collections.changed();
  }

  /** Sets the options `merge` and `copies`. Stored versions keep the way in which they merge. */
  configure({ merge, copies }: Pick<VolumeStoreOptions, "merge" | "copies">): void {
    const settings = { merge, copyDays: copies?.days };
    Object.assign(this.state.options, settings);
    if (this.state.worker !== undefined) this.state.say({ kind: "settings", settings });
  }

  /** Makes room for a small file, such as `lux9.yaml` with new bounds, on a disk without a free block. */
  makeRoom(): void {
    this.#space.makeRoom("applying");
  }

  /**
   * Throws ENOSPC if writing this many bytes to other files of the volume's folder would use up the reserve.
   */
  admitBeside(bytes: number): void {
    this.#space.admitBeside(bytes);
  }

  /** Creates a snapshot, and resolves once it exists. Throws EEXIST if the name is taken. */
  snapshot(name: string, by: Principal): Promise<void> {
    return this.#snapshots.add(name, by);
  }

  /** Removes a snapshot. Throws ENOENT if it does not exist. */
  unsnapshot(name: string, by: Principal): Promise<void> {
    return this.#snapshots.remove(name, by);
  }

  /**
   * Restores a path (names from the root on) from a snapshot. It is atomic for readers and across a crash,
   * and other changes wait for it. The previous state is saved as the snapshot `before`.
   */
  restore(snapshot: string, path: readonly string[], before: string, by: Principal): Promise<void> {
    return this.#snapshots.restore(snapshot, path, before, by);
  }

  /** Sets who may write; undefined allows every admitted replica. Records that are already here stay. */
  allow(rights: Rights | undefined): void {
    this.state.options.rights = rights;
    markReader(this.folder, rights?.isReader === true);
    if (this.state.worker !== undefined) this.state.say({ kind: "rights", rights });
  }

  /** Whether local changes are refused. Those that were accepted earlier are still recorded and sent. */
  get isReceiveOnly(): boolean {
    return this.#isReceiveOnly ??= isReceiveOnlyAt(this.folder);
  }

  set isReceiveOnly(isReceiveOnly: boolean) {
    markReceiveOnly(this.folder, isReceiveOnly);
    this.#isReceiveOnly = isReceiveOnly;
  }

  /** Set while peers are waiting for changes, which shortens group commits. */
  set isHurried(isHurried: boolean) {
    this.#groupCommit.isHurried = isHurried;
    this.openWrites.schedule();
  }

  /** Begins an exchange with another replica. The caller provides the transport. */
  exchange(): Promise<ExchangePort> {
    return this.#exchanges.begin();
  }

  /** Merges changes from other replicas, and returns the reason for each record that was refused. */
  receive(news: News): Promise<readonly string[]> {
    return this.#incoming.receive(news);
  }

  /** The volume's status report. */
  status(): Record<string, unknown> {
    const { folder, index, log } = this;
    return statusOf({
      ...{ folder, index, log },
      nowSec: now().sec,
      copyRetentionSec: (this.state.options.copyDays ?? COPY_DAYS) * DAY_SEC,
      isAtRest: this.state.worker === undefined,
      trouble: this.#progress.stuck?.message,
      isFull: this.isFull,
      waitingBytes: this.#space.waiting.values().reduce((sum, bytes) => sum + bytes, 0),
      retention: this.#retention,
    });
  }

  /** Stops like a killed process: nothing more is applied or synced. */
  abandon(): void {
    this.#end();
    void this.state.terminate();
    this.#onDemand.fail(new NineError("EBADF", `The volume in ${this.folder} was closed`));
    // The index stays open. Otherwise the terminated Worker's connection would be the last, and SQLite would
    // checkpoint.
    this.contents.close();
    this.log.close();
    this.lock.close();
  }

  /** Applies the logged operations, and closes the volume. */
  async close(): Promise<void> {
    this.#end();
    await this.log.sync();
    await this.state.settled();
    // If the Worker cannot start, the operations are applied at the next start of the node.
    if (!this.state.isRunning && this.log.last > this.index.applied) {
      this.state.say({ kind: "logged", last: this.log.last });
      await this.state.settled();
    }
    const closed = new Promise<void>((wake) => this.#onClosed = wake);
    // The index's view would keep the database from being closed whole.
    this.#reopen();
    if (this.state.isRunning) {
      this.state.say({ kind: "close", last: this.log.last });
      await closed;
    }
    await this.#shrinker.dropAll();
    this.#failAll(new NineError("EBADF", `The volume in ${this.folder} was closed`));
    this.contents.close();
    this.log.close();
    await this.state.terminate();
    this.lock.close();
  }

  #end(): void {
    this.events.closing.emit();
    this.#incoming.close();
    this.#collections.close();
    this.#shrinker.close();
    this.#groupCommit.close();
    this.openWrites.close();
    this.#idleWatch.close();
  }

  /** Fails all pending requests to the Worker. */
  #failAll(error: NineError): void {
    this.#collections.fail(error);
    this.#shrinker.fail(error);
    this.#questions.fail(error);
    this.#incoming.fail(error);
    this.#exchanges.fail(error);
    this.#onDemand.fail(error);
  }

  /** Whether the Worker has work to do, or soon will. */
  #isBusy(): boolean {
    return this.log.last > this.index.applied || this.#gate.closing !== undefined ||
      this.#collections.running !== undefined || this.#shrinker.isRunning || this.#questions.isAny ||
      this.#incoming.isReceiving ||
      this.#exchanges.isAnySoon;
  }

  /** Whether the index may contain merged changes that `events.restored` has not reported yet. */
  get isAhead(): boolean {
    return this.#incoming.isAhead;
  }

  /** For listeners, where an exception from an unreadable index would end the node. False if there was one. */
  #readingIndex(act: () => void): boolean {
    try {
      act();
      return true;
    } catch (thrown) {
      this.options.onTrouble?.(`Read ${DATABASE}: ${reasonOf(thrown)}`);
      // Waiters open the index again, and get the error if it lasts.
      this.#reopen();
      this.#progress.wake();
      return false;
    }
  }

  #take(message: FromWorker): void {
    if (message.kind === "applied" || message.kind === "found") {
      for (const reason of message.damage) this.options.onTrouble?.(reason);
    }
    if (this.#onClosed !== undefined) {
      if (message.kind === "failed") this.options.onTrouble?.(message.message);
      if (message.kind === "closed") {
        this.#shrinker.applied(message.needless);
        this.#onClosed();
      }
      return;
    }
    if (message.kind === "moved") {
      this.#collections.moved(message.isMore);
      for (const problem of message.problems) this.options.onTrouble?.(problem);
      this.#renew();
      for (const pack of message.packs) this.contents.forgetPack(pack);
      this.state.say({ kind: "forgotten", packs: message.packs });
    } else if (message.kind === "collected") {
      this.#collections.done(message.isFreed);
      this.#idleWatch.worked();
      this.#idleWatch.watch();
    } else if (message.kind === "answer") {
      this.#questions.took(message);
      this.#idleWatch.worked();
    } else if (message.kind === "shrunk") {
      this.#shrinker.done();
    } else if (message.kind === "failed") {
      // Only the collection failed. Applying continues.
      this.options.onTrouble?.(message.message);
      this.#collections.fail(new NineError(message.errno, message.message));
      this.#shrinker.fail(new NineError(message.errno, message.message));
    } else if (message.kind === "stuck") {
      const error = new NineError(message.errno, message.message);
      if (error.errno === Errno.ENOSPC) this.#space.release("applying");
      this.#progress.trouble(error);
      this.#shrinker.fail(error);
    } else if (message.kind === "holds") {
      this.#incoming.hold();
    } else if (message.kind === "received") {
      // An earlier message may have renewed the index after the merge, so the Worker says where that began.
      const { missedFrom } = this.#incoming;
      const from = missedFrom ?? Math.min(message.mergedFrom ?? Infinity, this.index.seq);
      this.#renew();
      const missed = missedFrom === undefined
        ? []
        : [...this.index.changes.files({ from, to: this.index.seq })].flat();
      const changed = new Set([...message.changed, ...missed]);
      this.events.restored.emit(changed);
      this.#incoming.reported();
      this.#gate.open();
      if (changed.size > 0) {
        this.#idleWatch.changed();
        if (message.from !== undefined && message.from < from) {
          this.options.onReceived?.({ from: message.from, to: from, isLocal: true });
        }
        this.options.onReceived?.({ from, to: this.index.seq });
      }
    } else if (message.kind === "taken") {
      this.#incoming.took(message.refused);
    } else if (message.kind === "untaken") {
      this.#incoming.fail(new NineError(message.errno, message.message));
    } else if (message.kind === "conflicts") {
      for (const { path, of } of message.came) this.options.onConflict?.("conflict", path, of);
      for (const { path, of } of message.went) this.options.onConflict?.("resolved", path, of);
    } else if (message.kind === "exchange") {
      this.#exchanges.get(message.id)?.push(message.frame);
    } else if (message.kind === "demanded") {
      this.#renew();
      this.#onDemand.took(message);
    } else if (message.kind === "exchangeTook") {
      this.#exchanges.get(message.id)?.took(message.bytes);
    } else if (message.kind === "exchangeEnded") {
      this.#exchanges.get(message.id)?.end();
      // Damaged chunks may have been fetched again, to a new place.
      this.#renew();
      this.contents.forgetPlaces();
      this.#exchanges.remove(message.id);
    } else if (message.kind === "applied") {
      this.#progress.unstuck();
      for (const { ino, number, reason } of message.lost) this.events.lost.emit(ino, number, reason);
      this.#renew();
      this.#idleWatch.worked();
      this.#noteWaiting(message.waiting);
      this.#shrinker.applied(message.needless, message.pinned);
      if (message.waits) this.state.say({ kind: "renewed" });
      this.#progress.wake();
    }
  }

  /** A restarted Worker does not know which files were already waiting for room. */
  #noteWaiting(now: Waiting): void {
    const { waiting } = this.#space;
    for (const [ino, bytes] of now) waiting.set(ino, bytes);
    for (const ino of waiting.keys()) if (this.index.unsettledFrom(ino) === undefined) waiting.delete(ino);
  }

  #renew(): void {
    this.index.renew();
    this.#hasAbsent = undefined;
    this.events.renewed.emit();
    this.events.records.emit();
    if (this.#isSuccessorDue || (this.#gate.closing?.number ?? Infinity) > this.index.applied) return;
    this.events.restored.emit();
    this.#gate.open();
  }

  /** Operations stay in the log and their waiters keep waiting, for the successor. Other requests to the Worker fail. */
  #died(error: NineError): void {
    this.options.onTrouble?.(error.message);
    this.#failAll(error);
    if (this.#onClosed !== undefined) return this.#onClosed();
    this.#readingIndex(() => {
      // Only other copies make the Worker change files by itself.
      if (this.index.authors().length > 1 || this.isAhead) this.#incoming.missed();
      this.#reopen();
      this.#isSuccessorDue = true;
      this.#renew();
      this.contents.forgetPlaces();
    });
    this.#progress.wake();
  }

  /** The successor has made durable what the dead Worker committed, so clients may build on it. */
  #succeeded(): void {
    this.#isSuccessorDue = false;
    this.#readingIndex(() => this.#renew());
    this.#incoming.resume();
    this.#progress.wake();
  }

  /**
   * Closes the index, so that its next use reopens it. When the Worker closes its descriptor of the database,
   * this process loses all of SQLite's POSIX locks, and must take them again. This also frees the index's
   * cache.
   */
  #reopen(): void {
    this.#index?.[Symbol.dispose]();
    this.#index = undefined;
    this.#isFrozen = false;
  }
}

function retentionOf({ bytesMax, ...days }: Bounds = {}): Retention {
  return { ...RETENTION, ...days, ...typeof bytesMax === "number" && { bytesMax } };
}

/** Rounds up to an even number. The main isolate assigns even numbers, and the Worker odd ones. */
function even(last: number): number {
  return last + last % 2;
}
