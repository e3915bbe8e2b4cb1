import { Errno, NineError, reasonOf } from "../../9p/mod.ts";
import type { ChunkReader } from "../chunks/mod.ts";
import { DATABASE } from "../guard/mod.ts";
import type { CollectionScheduler } from "./space/collection_scheduler.ts";
import type { IndexProgress } from "./index/index_progress.ts";
import type { ChangeGate } from "./change_gate.ts";
import type { FromWorker, Waiting } from "./messages.ts";
import type { OnDemand } from "./copies/on_demand.ts";
import type { ExchangePorts } from "./copies/exchange_ports.ts";
import type { VolumeStoreOptions } from "./options.ts";
import type { Questions } from "./questions.ts";
import type { IncomingChanges } from "./copies/incoming_changes.ts";
import type { IdleWatch } from "./supervision/idle_watch.ts";
import type { FreeSpace } from "./space/free_space.ts";
import type { LogShrinker } from "./space/log_shrinker.ts";
import type { StateWorker, StateWorkerListener } from "./supervision/state_worker.ts";
import type { VolumeEvents } from "./volume_events.ts";
import type { IndexView } from "./index/index_view.ts";

/** The parts of a volume that wait for its Worker. */
interface Parts {
  readonly state: StateWorker;
  readonly space: FreeSpace;
  readonly options: VolumeStoreOptions;
  readonly events: VolumeEvents;
  readonly contents: ChunkReader;
  readonly view: IndexView;
  readonly progress: IndexProgress;
  readonly idleWatch: IdleWatch;
  readonly gate: ChangeGate;
  readonly shrinker: LogShrinker;
  readonly collections: CollectionScheduler;
  readonly questions: Questions;
  readonly incoming: IncomingChanges;
  readonly exchanges: ExchangePorts;
  readonly onDemand: OnDemand;
}

/** Passes the Worker's messages to the parts of a volume, and carries them over the Worker's exits and deaths. */
export class WorkerListener implements StateWorkerListener {
  #onClosed: (() => void) | undefined;
  /** A Worker has died, and the next one has not opened the database yet. */
  #isSuccessorDue = false;

  constructor(readonly parts: Parts) {}

  /** Resolves when the Worker has closed the database, or failed. From now on its messages no longer renew the index. */
  expectClose(): Promise<void> {
    return new Promise((wake) => this.#onClosed = wake);
  }

  took(message: FromWorker): void {
    const isTaken = this.#readingIndex(() => this.#take(message));
    const waits = message.kind === "renew" || message.kind === "applied" && message.waits;
    if (!isTaken && waits) this.parts.state.say({ kind: "renewed" });
  }

  applied(): number {
    return this.parts.view.appliedIfOpen;
  }

  starting(): void {
    const { space, view } = this.parts;
    space.makeRoom("applying");
    view.thaw();
    // If a killed Worker had the last connection, SQLite would checkpoint behind the page guard's back.
    this.#readingIndex(() => view.index);
    view.checkThawed();
  }

  woke(damage: readonly string[]): void {
    const { options, progress, idleWatch } = this.parts;
    progress.started();
    for (const reason of damage) options.onTrouble?.(reason);
    if (this.#isSuccessorDue) this.#succeeded();
    idleWatch.worked();
    idleWatch.watch();
  }

  stayed(): void {
    // Another process, such as verify, may be reading an older state. Try again later.
    this.parts.idleWatch.worked();
    this.parts.idleWatch.watch();
  }

  rested(): void {
    const { options, view, shrinker } = this.parts;
    view.reopen();
    void shrinker.dropAll();
    options.onRested?.();
  }

  failed(error: NineError): void {
    const { space, progress } = this.parts;
    if (error.errno === Errno.ENOSPC) space.release("applying");
    progress.unstarted(error);
    this.failAll(error);
    progress.reportError(error);
    this.#onClosed?.();
  }

  /** Operations stay in the log and their waiters keep waiting, for the successor. Other requests to the Worker fail. */
  died(error: NineError): void {
    const { options, contents, view, progress, incoming } = this.parts;
    options.onTrouble?.(error.message);
    this.failAll(error);
    if (this.#onClosed !== undefined) return this.#onClosed();
    this.#readingIndex(() => {
      // Only other copies make the Worker change files by itself.
      if (view.index.authors().length > 1 || incoming.isAhead) incoming.missed();
      view.reopen();
      this.#isSuccessorDue = true;
      this.renew();
      contents.forgetPlaces();
    });
    progress.wake();
  }

  /** Fails all pending requests to the Worker. */
  failAll(error: NineError): void {
    const { shrinker, collections, questions, incoming, exchanges, onDemand } = this.parts;
    collections.fail(error);
    shrinker.fail(error);
    questions.fail(error);
    incoming.fail(error);
    exchanges.fail(error);
    onDemand.fail(error);
  }

  /** For listeners, where an exception from an unreadable index would end the node. False if there was one. */
  #readingIndex(act: () => void): boolean {
    const { options, view, progress } = this.parts;
    try {
      act();
      return true;
    } catch (thrown) {
      options.onTrouble?.(`Read ${DATABASE}: ${reasonOf(thrown)}`);
      // Waiters open the index again, and get the error if it lasts.
      view.reopen();
      progress.wake();
      return false;
    }
  }

  #take(message: FromWorker): void {
    const {
      state,
      space,
      options,
      contents,
      progress,
      idleWatch,
      shrinker,
      collections,
      questions,
      incoming,
      exchanges,
      onDemand,
    } = this.parts;
    if (message.kind === "applied" || message.kind === "found") {
      for (const reason of message.damage) options.onTrouble?.(reason);
    }
    if (this.#onClosed !== undefined) {
      if (message.kind === "failed") options.onTrouble?.(message.message);
      if (message.kind === "closed") {
        shrinker.applied(message.needless);
        this.#onClosed();
      }
      return;
    }
    if (message.kind === "moved") {
      collections.moved(message.isMore);
      for (const problem of message.problems) options.onTrouble?.(problem);
      this.renew();
      for (const pack of message.packs) contents.forgetPack(pack);
      state.say({ kind: "forgotten", packs: message.packs });
    } else if (message.kind === "renew") {
      this.renew();
      state.say({ kind: "renewed" });
    } else if (message.kind === "collected") {
      collections.done(message.isFreed);
      idleWatch.worked();
      idleWatch.watch();
    } else if (message.kind === "call") {
      questions.took(message);
      idleWatch.worked();
    } else if (message.kind === "shrunk") {
      shrinker.done();
    } else if (message.kind === "failed") {
      // Only the collection failed. Applying continues.
      options.onTrouble?.(message.message);
      collections.fail(new NineError(message.errno, message.message));
      shrinker.fail(new NineError(message.errno, message.message));
    } else if (message.kind === "stuck") {
      const error = new NineError(message.errno, message.message);
      if (error.errno === Errno.ENOSPC) space.release("applying");
      progress.reportError(error);
      shrinker.fail(error);
    } else if (message.kind === "holds") {
      incoming.hold();
    } else if (message.kind === "received") {
      this.#tookReceived(message);
    } else if (message.kind === "taken") {
      incoming.took(message.refused);
    } else if (message.kind === "untaken") {
      incoming.fail(new NineError(message.errno, message.message));
    } else if (message.kind === "conflicts") {
      for (const { path, of } of message.came) options.onConflict?.("conflict", path, of);
      for (const { path, of } of message.went) options.onConflict?.("resolved", path, of);
    } else if (message.kind === "exchange") {
      exchanges.get(message.id)?.push(message.frame);
    } else if (message.kind === "demanded") {
      this.renew();
      onDemand.took(message);
    } else if (message.kind === "exchangeTook") {
      exchanges.get(message.id)?.took(message.bytes);
    } else if (message.kind === "exchangeEnded") {
      exchanges.get(message.id)?.end();
      // Damaged chunks may have been fetched again, to a new place.
      this.renew();
      contents.forgetPlaces();
      exchanges.remove(message.id);
    } else if (message.kind === "applied") {
      this.#tookApplied(message);
    }
  }

  #tookReceived(message: Extract<FromWorker, { kind: "received" }>): void {
    const { options, events, view, idleWatch, gate, incoming } = this.parts;
    // An earlier message may have renewed the index after the merge, so the Worker says where that began.
    const { missedFrom } = incoming;
    const from = missedFrom ?? Math.min(message.mergedFrom ?? Infinity, view.index.seq);
    this.renew();
    const missed = missedFrom === undefined
      ? []
      : [...view.index.changes.files({ from, to: view.index.seq })].flat();
    const changed = new Set([...message.changed, ...missed]);
    events.restored.emit(changed);
    incoming.reported();
    gate.open();
    if (changed.size > 0) {
      idleWatch.changed();
      if (message.from !== undefined && message.from < from) {
        options.onReceived?.({ from: message.from, to: from, isLocal: true });
      }
      options.onReceived?.({ from, to: view.index.seq });
    }
  }

  #tookApplied(message: Extract<FromWorker, { kind: "applied" }>): void {
    const { state, events, progress, idleWatch, shrinker } = this.parts;
    progress.unstuck();
    for (const { ino, number, reason } of message.lost) events.lost.emit(ino, number, reason);
    this.renew();
    idleWatch.worked();
    this.#noteWaiting(message.waiting);
    shrinker.applied(message.needless, message.pinned);
    if (message.waits) state.say({ kind: "renewed" });
    progress.wake();
  }

  /** A restarted Worker does not know which files were already waiting for room. */
  #noteWaiting(now: Waiting): void {
    const { waiting } = this.parts.space;
    for (const [ino, bytes] of now) waiting.set(ino, bytes);
    for (const ino of waiting.keys()) {
      if (this.parts.view.index.unsettledFrom(ino) === undefined) waiting.delete(ino);
    }
  }

  /** Moves the index to the latest commit. */
  renew(): void {
    const { events, view, gate } = this.parts;
    view.renew();
    events.renewed.emit();
    events.records.emit();
    if (this.#isSuccessorDue || (gate.closing?.number ?? Infinity) > view.index.applied) return;
    events.restored.emit();
    gate.open();
  }

  /** The successor has made durable what the dead Worker committed, so clients may build on it. */
  #succeeded(): void {
    this.#isSuccessorDue = false;
    this.#readingIndex(() => this.renew());
    this.parts.incoming.resume();
    this.parts.progress.wake();
  }
}
