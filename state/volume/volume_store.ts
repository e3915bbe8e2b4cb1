import { Errno, NineError, type Principal, reasonOf } from "../../9p/mod.ts";
import { ChunkReader, type Content, decodeDescriptor, Packs } from "../chunks/mod.ts";
import { diskFull, realDisk } from "../disk/mod.ts";
import { DATABASE, PACKS } from "../guard/mod.ts";
import type { Log } from "../log/mod.ts";
import type { Operation } from "../operation/mod.ts";
import { IndexReader, isPartName } from "../store/mod.ts";
import { Collecting } from "./space/collecting.ts";
import type { ExchangePort } from "./copies/exchange_port.ts";
import { frozenIndex, lacksRoomToRead } from "./space/frozen_index.ts";
import { Following } from "./index_progress.ts";
import { Gate } from "./change_gate.ts";
import { Gathering } from "./group_commit.ts";
import {
  COPY_DAYS,
  type FromWorker,
  type LeftFile,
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
import { markReader } from "./reader_mark.ts";
import { Receiving } from "./copies/receiving.ts";
import { RestWatch } from "./idle_watch.ts";
import { Snapshots } from "./snapshots.ts";
import type { Space } from "./space/free_space.ts";
import { type Logged, LogWriter } from "./space/log_writer.ts";
import { Shrinking } from "./space/shrinking.ts";
import type { StateWorker } from "./state_worker.ts";
import { statusOf } from "./status.ts";

const DAY_SEC = 24 * 3600;

/**
 * The main isolate's side of a volume: it appends to the log and reads the index, the log and the packs, all at once; the
 * Worker follows.
 */
export class VolumeStore {
  onRenewed: (() => void) | undefined;
  /** Told after `onRenewed`, when this copy may have other records than before. */
  onRecords: (() => void) | undefined;
  /** Asked to begin exchanges with copies that are there, before contents are asked for that somebody reads. Resolves when they have begun. */
  onWanted: (() => Promise<void>) | undefined;
  onSnapshot: (() => void) | undefined;
  onRestored: ((changed?: ReadonlySet<number>) => void) | undefined;
  onLost: ((ino: number, number: number, reason: string) => void) | undefined;
  /** Told when the volume is about to be closed: the index is not to be read any more. */
  onClosing: (() => void) | undefined;
  /** Told that contents are damaged that somebody reads: other copies may have them. */
  onDamaged: (() => void) | undefined;
  heldFiles: (() => number[]) | undefined;
  /** Counts the files whose changes are in no record yet, and the bytes written to them. */
  unrecorded: (() => { files: number; bytes: number }) | undefined;
  readonly contents: ChunkReader;
  readonly log: Log;
  readonly left: readonly LeftFile[];
  readonly lock: Deno.FsFile;
  readonly state: StateWorker;
  readonly openWrites: OpenWrites;
  readonly #space: Space;
  readonly #writer: LogWriter;
  readonly #shrinking: Shrinking;
  readonly #following: Following;
  readonly #gathering: Gathering;
  readonly #resting: RestWatch;
  readonly #gate = new Gate();
  readonly #snapshots: Snapshots;
  readonly #collecting: Collecting;
  readonly #questions: Questions;
  readonly #receiving: Receiving;
  readonly #exchanges: ExchangePorts;
  readonly #onDemand: OnDemand;
  #index: IndexReader | undefined;
  /** The index was opened in a way that allows no writer. */
  #isFrozen = false;
  /** As the index has it; undefined until somebody asks. */
  #hasAbsent: boolean | undefined;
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
    this.log = log;
    this.left = left;
    this.lock = lock;
    this.state = state;
    this.#space = space;
    this.#retention = retentionOf(options.retention);
    this.#questions = new Questions(state);
    this.#writer = new LogWriter(log, space, options.spoolAfterBytes);
    const openWrites = this.openWrites = new OpenWrites({
      last: () => log.last,
      isFollowed: () => this.#gathering.isHurried || this.#exchanges.isAnySoon,
      onReleased: (from, to) => state.say({ kind: "together", from, to }),
    });
    this.#following = new Following({
      log,
      index: () => this.index,
      flush: (number) => {
        openWrites.need(number);
        return this.#gathering.flush();
      },
      behindMax: options.behindMax,
      onTrouble: (message) => options.onTrouble?.(message),
    });
    this.#gathering = new Gathering({
      log,
      gatherMs: options.gatherMs,
      onSynced: (last) => state.say({ kind: "logged", last: openWrites.applicable(last) }),
      onTrouble: (error) => this.#following.trouble(error),
    });
    this.#resting = new RestWatch({ state, restMs: options.restMs, isBusy: () => this.#isBusy() });
    this.#exchanges = new ExchangePorts(state, log, this.#following, openWrites);
    this.#onDemand = new OnDemand({
      say: (message) => state.say(message),
      isCarried: () => this.#exchanges.isAny,
      meet: () => this.onWanted?.(),
      waitMs: options.waitMs,
    });
    const parts = {
      ...{ log, state, following: this.#following, gate: this.#gate, openWrites },
      index: () => this.index,
      append: (operation: Operation) => this.append(operation).number,
      caughtUp: (number?: number) => this.caughtUp(number),
      settle: () => this.onSnapshot?.(),
      heldFiles: () => this.heldFiles?.() ?? [],
    };
    this.#snapshots = new Snapshots({
      ...parts,
      collecting: () => this.#collecting.running,
      checkRoom() {
        if (space.waiting.size > 0) throw diskFull(folder);
      },
    });
    this.#shrinking = new Shrinking({
      ...{ ...parts, space },
      begin: () => state.say({ kind: "shrink" }),
      dropped: () => state.isRunning && state.say({ kind: "dropped" }),
    });
    this.#shrinking.applied(needless);
    if (!state.isRunning) void this.#shrinking.dropAll();
    this.#receiving = new Receiving(parts);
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
      onDamaged: () => this.onDamaged?.(),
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
        this.#following.started();
        for (const reason of damage) options.onTrouble?.(reason);
        if (this.#isSuccessorDue) this.#succeeded();
        this.#resting.worked();
        this.#resting.watch();
      },
      stayed: () => {
        // Somebody else may be reading an older state, as verify: it is tried again later.
        this.#resting.worked();
        this.#resting.watch();
      },
      rested: () => {
        this.#reopen();
        void this.#shrinking.dropAll();
        options.onRested?.();
      },
      failed: (error) => {
        if (error.errno === Errno.ENOSPC) space.release("applying");
        this.#following.unstarted(error);
        this.#failAll(error);
        this.#onDemand.fail(error);
        this.#following.trouble(error);
        this.#onClosed?.();
      },
      died: (error) => this.#died(error),
    });
    this.#collecting = new Collecting({
      ...{ ...parts, space },
      endSegment: () => log.endSegment(),
      shrink: (settles) => this.#shrinking.shrink(settles),
      begin: (purged) => state.say({ kind: "collect", retention: this.#retention, purged }),
      isBoundedBySize: () => this.#retention.bytesMax !== undefined,
    });
    this.#resting.watch();
  }

  /**
   * Opens a volume, or makes one in an empty folder. What the log has and the index has not is applied first. One that was
   * closed whole is there at once, without a Worker.
   */
  static open(folder: string, options: VolumeStoreOptions = {}): Promise<VolumeStore> {
    return openVolume(folder, options, (opened) => new VolumeStore(folder, opened, options));
  }

  /** As it was at the last renewal. */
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
    const logged = this.#writer.append(operation);
    this.#gathering.begin();
    this.#collecting.changed();
    if (operation.kind === "unlink" && isPartName(operation.name)) this.#collecting.partRemoved();
    return logged;
  }

  readLogged(segment: number, position: number, into: Uint8Array): void {
    this.log.read(segment, position, into);
  }

  openContent(content: Uint8Array): Content {
    return this.contents.open(decodeDescriptor(content));
  }

  /** Whether there are contents of which something is not here. */
  get hasAbsent(): boolean {
    return this.#hasAbsent ??= this.index.chunks.hasAbsent;
  }

  /** Whether something is not here of what these bytes of a content need; `withLists`: or of its lists. */
  lacks(content: Uint8Array, start: number, end: number, withLists = false): boolean {
    try {
      return !this.contents.lacking(decodeDescriptor(content), start, end, withLists).next().done;
    } catch {
      // What is damaged is here.
      return false;
    }
  }

  /** Has other copies asked for that. ENOSPC where it could not be stored. */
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
    if (closing === undefined) return this.#following.behind() ?? this.#shrinking.relief();
    const { stuck } = this.#following;
    if (stuck !== undefined) throw stuck;
    return closing.done.promise;
  }

  paused(): Promise<void> | undefined {
    // Reads go on where the Worker cannot, as on a full disk.
    return this.#following.stuck ? undefined : this.#gate.closing?.done.promise;
  }

  /** The name of the node behind each author of versions. */
  nodeNames(): ReadonlyMap<string, string> {
    return this.index.nodeNames(this.state.options.rights);
  }

  /** Resolves when the index has everything up to that operation, by default the last. */
  caughtUp(number: number = this.log.last): Promise<void> {
    return this.#following.caughtUp(number);
  }

  lag(): Promise<void> | undefined {
    const { last } = this.log;
    if (this.index.applied >= last) return undefined;
    // What keeps the index from following is told elsewhere, and what it has is still to be read.
    return this.#following.caughtUp(last).catch(() => {});
  }

  space(): { bytes: number; free: number } {
    return this.#space.left();
  }

  /** Whether the volume refuses new data for lack of room, or keeps writes in its log for that reason. */
  get isFull(): boolean {
    return this.#space.isFull || this.#following.stuck?.errno === Errno.ENOSPC;
  }

  /** Lets go of history that is not kept, and of contents that nothing shows any more. */
  collect(): Promise<void> {
    return this.#collecting.collect();
  }

  /** Deletes the old versions of all files that are or were at or below a path, and erases their bytes. */
  purge(path: readonly string[]): Promise<void> {
    return this.#collecting.purge(path);
  }

  /** What a path takes on the disk, or what a purge of it would do. */
  async report<About extends keyof Reports>(about: About, path: readonly string[]): Promise<Reports[About]> {
    // A purge must not be asked about less than it then deletes.
    const isBehind = about === "purge" && !await this.#collecting.catchUp();
    await this.lag();
    this.#following.checkAlive();
    return { ...await this.#questions.ask(about, path), ...isBehind && { isBehind } };
  }

  /** From now on history has these bounds. */
  retain(bounds: Bounds): void {
    this.#retention = retentionOf(bounds);
    this.#collecting.changed();
  }

  /** Makes room for a small file, as `lux9.yaml` with new bounds, on a disk without a free block. */
  makeRoom(): void {
    this.#space.makeRoom("applying");
  }

  /** Throws ENOSPC if so many bytes in other files of the volume's folder would take from the reserve. */
  admitBeside(bytes: number): void {
    this.#space.admitBeside(bytes);
  }

  /** Names the tree as it is now. EEXIST where the name is taken; it is there when this resolves. */
  snapshot(name: string, by: Principal): Promise<void> {
    return this.#snapshots.add(name, by);
  }

  /** ENOENT where there is none of that name. */
  unsnapshot(name: string, by: Principal): Promise<void> {
    return this.#snapshots.remove(name, by);
  }

  /**
   * What is at a path, names from the root on, becomes as it was in a snapshot, in one change: who reads sees all of it or
   * nothing, also after a crash, and changes wait until it is there. How the volume was before is snapshot `before`.
   */
  restore(snapshot: string, path: readonly string[], before: string, by: Principal): Promise<void> {
    return this.#snapshots.restore(snapshot, path, before, by);
  }

  /** From now on these may write; all copies that were let in where it is undefined. What is here stays. */
  allow(rights: Rights | undefined): void {
    this.state.options.rights = rights;
    markReader(this.folder, rights?.isReader === true);
    if (this.state.worker !== undefined) this.state.say({ kind: "rights", rights });
  }

  /** Whether other copies are there that wait for what changes here: then changes wait less for each other. */
  set isHurried(isHurried: boolean) {
    this.#gathering.isHurried = isHurried;
    this.openWrites.schedule();
  }

  /** An exchange with another copy, to be carried to it and back. */
  exchange(): Promise<ExchangePort> {
    return this.#exchanges.begin();
  }

  /** Takes in what others changed. Says what of it was refused, and why. */
  receive(news: News): Promise<readonly string[]> {
    return this.#receiving.receive(news);
  }

  /** How the volume is, in words and numbers. */
  status(): Record<string, unknown> {
    const { folder, index, log } = this;
    return statusOf({
      ...{ folder, index, log },
      nowSec: now().sec,
      copyRetentionSec: (this.options.copies?.days ?? COPY_DAYS) * DAY_SEC,
      isAtRest: this.state.worker === undefined,
      trouble: this.#following.stuck?.message,
      isFull: this.isFull,
      waitingBytes: this.#space.waiting.values().reduce((sum, bytes) => sum + bytes, 0),
      retention: this.#retention,
    });
  }

  /** Ends as a killed process would: nothing more is applied, and nothing is synced. */
  abandon(): void {
    this.#end();
    void this.state.terminate();
    this.#onDemand.fail(new NineError("EBADF", `The volume in ${this.folder} was closed`));
    // The index stays open: a Worker that ends closes the database, and must not be the last, who would put it in order.
    this.contents.close();
    this.log.close();
    this.lock.close();
  }

  /** Applies what is logged and lets everything go. */
  async close(): Promise<void> {
    this.#end();
    await this.log.sync();
    await this.state.settled();
    // A Worker that could not be started leaves it to the next start.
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
    await this.#shrinking.dropAll();
    const closedError = new NineError("EBADF", `The volume in ${this.folder} was closed`);
    this.#failAll(closedError);
    this.#onDemand.fail(closedError);
    this.contents.close();
    this.log.close();
    await this.state.terminate();
    this.lock.close();
  }

  #end(): void {
    this.onClosing?.();
    this.#receiving.close();
    this.#collecting.close();
    this.#shrinking.close();
    this.#gathering.close();
    this.openWrites.close();
    this.#resting.close();
  }

  /** Nobody gets any more what he asked the Worker for. */
  #failAll(error: NineError): void {
    this.#collecting.fail(error);
    this.#shrinking.fail(error);
    this.#questions.fail(error);
    this.#receiving.fail(error);
    this.#exchanges.fail(error);
    this.#exchanges.clear();
  }

  /** Whether the Worker has something to do, or is about to have. */
  #isBusy(): boolean {
    return this.log.last > this.index.applied || this.#gate.closing !== undefined ||
      this.#collecting.running !== undefined || this.#shrinking.isRunning || this.#questions.isAny ||
      this.#receiving.isReceiving ||
      this.#exchanges.isAnySoon;
  }

  /** The index may have what no operation of this side did, and `onRestored` did not tell yet which files that are. */
  get isAhead(): boolean {
    return this.#receiving.isAhead;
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
      this.#following.wake();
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
        this.#shrinking.applied(message.needless);
        this.#onClosed();
      }
      return;
    }
    if (message.kind === "moved") {
      this.#collecting.moved(message.isMore);
      for (const problem of message.problems) this.options.onTrouble?.(problem);
      this.#renew();
      for (const pack of message.packs) this.contents.forgetPack(pack);
      this.state.say({ kind: "forgotten", packs: message.packs });
    } else if (message.kind === "collected") {
      this.#collecting.done(message.isFreed);
      this.#resting.worked();
      this.#resting.watch();
    } else if (message.kind === "answer") {
      this.#questions.took(message);
      this.#resting.worked();
    } else if (message.kind === "shrunk") {
      this.#shrinking.done();
    } else if (message.kind === "failed") {
      // Only collecting did not work; what is logged is applied as before.
      this.options.onTrouble?.(message.message);
      this.#collecting.fail(new NineError(message.errno, message.message));
      this.#shrinking.fail(new NineError(message.errno, message.message));
    } else if (message.kind === "stuck") {
      const error = new NineError(message.errno, message.message);
      if (error.errno === Errno.ENOSPC) this.#space.release("applying");
      this.#following.trouble(error);
      this.#shrinking.fail(error);
    } else if (message.kind === "holds") {
      this.#receiving.hold();
    } else if (message.kind === "received") {
      // All that clients did was applied, and seen here, before changes were held back.
      const { missedFrom } = this.#receiving;
      const from = missedFrom ?? this.index.seq;
      this.#renew();
      const missed = missedFrom === undefined
        ? []
        : [...this.index.changes.files({ from, to: this.index.seq })].flat();
      const changed = new Set([...message.changed, ...missed]);
      this.onRestored?.(changed);
      this.#receiving.told();
      this.#gate.open();
      if (changed.size > 0) this.options.onReceived?.({ from, to: this.index.seq });
    } else if (message.kind === "taken") {
      this.#receiving.took(message.refused);
    } else if (message.kind === "untaken") {
      this.#receiving.fail(new NineError(message.errno, message.message));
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
      // What was damaged may be somewhere else now.
      this.#renew();
      this.contents.forgetPlaces();
      this.#exchanges.remove(message.id);
    } else if (message.kind === "applied") {
      this.#following.unstuck();
      for (const { ino, number, reason } of message.lost) this.onLost?.(ino, number, reason);
      this.#renew();
      this.#resting.worked();
      this.#noteWaiting(message.waiting);
      this.#shrinking.applied(message.needless, message.pinned);
      if (message.waits) this.state.say({ kind: "renewed" });
      this.#following.wake();
    }
  }

  /** A Worker that was started again does not know of the files that waited before. */
  #noteWaiting(now: Waiting): void {
    const { waiting } = this.#space;
    for (const [ino, bytes] of now) waiting.set(ino, bytes);
    for (const ino of waiting.keys()) if (this.index.unsettledFrom(ino) === undefined) waiting.delete(ino);
  }

  #renew(): void {
    this.index.renew();
    this.#hasAbsent = undefined;
    this.onRenewed?.();
    this.onRecords?.();
    if (this.#isSuccessorDue || (this.#gate.closing?.number ?? Infinity) > this.index.applied) return;
    this.onRestored?.();
    this.#gate.open();
  }

  /** Operations stay in the log and their waiters keep waiting, for the successor. Other requests to the Worker fail. */
  #died(error: NineError): void {
    this.options.onTrouble?.(error.message);
    this.#failAll(error);
    this.#onDemand.fail(error);
    if (this.#onClosed !== undefined) return this.#onClosed();
    this.#readingIndex(() => {
      // Only other copies make the Worker change files by itself.
      if (this.index.authors().length > 1 || this.isAhead) this.#receiving.missed();
      this.#reopen();
      this.#isSuccessorDue = true;
      this.#renew();
      this.contents.forgetPlaces();
    });
    this.#following.wake();
  }

  /** The successor has made durable what the dead Worker committed, so clients may build on it. */
  #succeeded(): void {
    this.#isSuccessorDue = false;
    this.#readingIndex(() => this.#renew());
    this.#receiving.resume();
    this.#following.wake();
  }

  /**
   * The Worker has closed its descriptor of the database, and with it have gone the locks that SQLite has in this process:
   * they are taken anew. What was read of the index is out of memory by that, too.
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

/** The even number at or above which none was given out: this node makes even ones. */
function even(last: number): number {
  return last + last % 2;
}
