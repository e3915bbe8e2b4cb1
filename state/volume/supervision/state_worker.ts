import { basename } from "node:path";
import { STALL_MS } from "../../../lib/stages/mod.ts";
import { Child, type Instance, type Run, WorkerThread } from "../../../lib/supervisor/mod.ts";
import { errnoOf, NineError, reasonOf, type StartedWorker, Subscribers } from "../../../os/mod.ts";
import type { FromWorker, Rights, ToWorker, VolumeWriterOptions } from "../messages.ts";
import { type Limited, WorkerLimit } from "./worker_limit.ts";

/** The limit for all volumes of this process. Eight Workers take about 320 MB. */
const limit = new WorkerLimit(8, 3000);

type Answer<Kind extends FromWorker["kind"]> = Extract<FromWorker, { kind: Kind }>;

export interface StateWorkerOptions extends Omit<VolumeWriterOptions, "rights"> {
  readonly folder: string;
  /** The current rights: the next Worker begins with them. */
  rights?: Rights;
}

/** Receives the Worker's messages, and the events of its life. */
export interface StateWorkerListener {
  took(message: FromWorker): void;
  /** The last operation that the index has. */
  applied(): number;
  /** A Worker is about to start. If this throws, the start has failed. */
  starting(): void;
  /** A Worker has opened the database. `damage` is what it repaired. */
  woke(damage: readonly string[]): void;
  /** The Worker was asked to rest, but got more work. */
  stayed(): void;
  /** The Worker has closed the database cleanly and exited. The next message starts another. */
  rested(): void;
  /** The Worker has exited in mid-work, and its requests are lost. The supervisor starts another. */
  died(error: NineError): void;
  /** No Worker is to be expected soon: it does not start, keeps crashing, or was stopped. `woke` ends that. */
  failed(error: NineError): void;
}

/**
 * A volume's supervised Worker, which takes some 40 MB: it starts when there is work, and exits when there was none for a
 * while. Messages sent while there is no Worker go to the next one.
 */
export class StateWorker implements Limited {
  /** Set by the idle watch. */
  idleSinceMs: Limited["idleSinceMs"] = () => undefined;
  /** A Worker starts after a rest, for operations in the log or for a change that a peer has announced. */
  readonly waking = new Subscribers<[isLocal: boolean]>();
  readonly #child: Child;
  #name = "";
  #listener: StateWorkerListener | undefined;
  #thread: WorkerThread<ToWorker, FromWorker> | undefined;
  #isResting = false;
  /** The last Worker was killed or crashed, rather than resting or failing to open the volume. */
  #hasDied = false;
  /** Messages for the next Worker, in order. */
  #undelivered: ToWorker[] = [];
  /** Messages that a successor must hear again: how far the log is, which operations belong together, and an open hold. */
  #lasting: ToWorker[] = [];
  #asked: (PromiseWithResolvers<FromWorker> & { readonly kind: FromWorker["kind"] }) | undefined;
  #changed: PromiseWithResolvers<void> | undefined;

  /** `retryMs` is the longest back-off. */
  constructor(readonly options: StateWorkerOptions, readonly retryMs = 5000) {
    this.#child = new Child({
      spawn: (run) => this.#spawn(run),
      backOff: { firstMs: 100, lastMs: retryMs },
      onChange: ({ phase }) => {
        if (phase.name === "stopped") {
          this.#fail("EIO", `it is stopped; write start to /proc/${this.#name}/ctl`);
        }
        this.#notify();
      },
    });
  }

  get worker(): StartedWorker | undefined {
    return this.#thread?.worker;
  }

  get isRunning(): boolean {
    return this.#child.state.phase.name === "running" && !this.#isResting;
  }

  /** The Worker has stood still for longer than a command waits, as in a call on a disk that hangs. */
  get isBlocked(): boolean {
    return (this.#thread?.blockedMs() ?? 0) > STALL_MS;
  }

  /** There is no Worker, because there was no work. */
  get isAsleep(): boolean {
    return this.#child.state.phase.name === "resting";
  }

  /** Starts the first Worker, before `listen`. Until then it hears only `ask`, and is not restarted. */
  open(): Promise<Answer<"opened">> {
    const opened = this.#answer("opened");
    this.#child.send("need");
    return opened;
  }

  ask<Kind extends FromWorker["kind"]>(message: ToWorker, kind: Kind): Promise<Answer<Kind>> {
    if (!this.isRunning) return Promise.reject(new NineError("EIO", "The state Worker does not run"));
    this.#thread!.post(message);
    return this.#answer(kind);
  }

  /** From now on the Worker is in `/proc` and may be killed, so the caller must keep the index open (see `starting`). */
  listen(listener: StateWorkerListener): void {
    this.#listener = listener;
    this.#name = this.#child.list(`state-${basename(this.options.folder)}`);
  }

  /** Starts a Worker if there is none. */
  say(message: ToWorker): void {
    const { kind } = message;
    if (kind === "renewed") return this.#thread?.post(message);
    if (kind === "exchange" && this.isRunning) {
      const { buffer, byteLength } = message.frame.payload;
      return this.#thread!.post(message, byteLength === buffer.byteLength ? [buffer as ArrayBuffer] : []);
    }
    if (kind === "close") this.#child.unlist();
    if (kind === "logged" || kind === "together" || kind === "held") {
      const isNeeded = (old: ToWorker) =>
        old.kind === "together" ? old.to > this.#listener!.applied() : old.kind !== kind;
      this.#lasting = [...this.#lasting.filter(isNeeded), message];
    }
    // A resting Worker either hears this and stays, or has exited before.
    if (this.isRunning || this.#isResting) this.#thread!.post(message);
    if (this.isRunning) return;
    if (kind === "logged") this.#undelivered = this.#undelivered.filter((old) => old.kind !== kind);
    this.#undelivered.push(message);
    const isChange = this.isAsleep && kind === "logged" &&
      message.last > (this.#listener?.applied() ?? Infinity);
    this.#child.send("need");
    if (isChange) this.waking.emit(true);
  }

  /** Starts a Worker ahead of a peer's change, so that the Workers of all copies start at the same time. */
  wake(): void {
    if (!this.isAsleep) return;
    this.#child.send("need");
    this.waking.emit(false);
  }

  /** Asks the Worker to exit as soon as it has nothing to do. */
  rest(): void {
    if (!this.isRunning) return;
    this.#isResting = true;
    this.#thread!.post({ kind: "rest" });
  }

  /** Resolves when a Worker runs or there is none. */
  async settled(): Promise<void> {
    while (this.#isResting || ["starting", "stopping"].includes(this.#child.state.phase.name)) {
      await (this.#changed ??= Promise.withResolvers()).promise;
    }
  }

  /** Kills the Worker wherever it is, for good. Resolves when its files are closed. */
  terminate(): Promise<void> {
    this.#listener = undefined;
    return this.#child.close().then(() => this.#notify());
  }

  #answer<Kind extends FromWorker["kind"]>(kind: Kind): Promise<Answer<Kind>> {
    return (this.#asked = { ...Promise.withResolvers(), kind }).promise as Promise<Answer<Kind>>;
  }

  #spawn(run: Run): Instance {
    let isOver = false;
    let failure = undefined as NineError | undefined;
    const onExit = (reason: string | undefined) => {
      if (isOver) return;
      isOver = true;
      this.#exited(run, reason, failure);
    };
    const start = () => {
      if (isOver) return;
      try {
        this.#listener?.starting();
      } catch (thrown) {
        failure = new NineError(errnoOf(thrown), reasonOf(thrown));
        return onExit(failure.message);
      }
      const thread = this.#thread = new WorkerThread(new URL("../../worker/worker.ts", import.meta.url), {
        name: "state",
        onExit,
        onMessage: (message: FromWorker) => {
          if (message.kind === "failed" && this.#child.state.phase.name === "starting") {
            failure = new NineError(message.errno, message.message);
            return thread.kill(failure.message);
          }
          if (message.kind === "opened") run.ready();
          this.#take(message);
        },
      });
      const isWaking = this.#listener !== undefined;
      thread.post({ kind: "open", isWaking, isSuccessor: this.#hasDied, ...this.options });
    };
    const turn = limit.enter(this);
    if (turn) turn.then(start);
    else start();
    return {
      kill: (reason) => this.#thread ? this.#thread.kill(reason) : onExit(reason),
      memory: () => this.#thread?.memory() ?? Promise.resolve(undefined),
    };
  }

  #take(message: FromWorker): void {
    if (this.#listener === undefined) {
      if (message.kind === this.#asked?.kind) this.#asked.resolve(message);
      else if (message.kind === "failed") this.#asked?.reject(new NineError(message.errno, message.message));
    } else if (message.kind === "opened") {
      for (const unheard of this.#undelivered.splice(0)) this.#thread!.post(unheard);
      this.#listener.woke(message.damage);
    } else if (message.kind === "rested") {
      this.#thread!.kill();
    } else if (message.kind === "awake") {
      this.#undelivered = [];
      this.#isResting = false;
      this.#notify();
      this.#listener.stayed();
    } else {
      if (message.kind === "received") this.#lasting = this.#lasting.filter(({ kind }) => kind !== "held");
      this.#listener.took(message);
    }
  }

  #exited(run: Run, reason: string | undefined, failure: NineError | undefined): void {
    const { phase, failures } = this.#child.state;
    this.#thread = undefined;
    this.#isResting = false;
    this.#hasDied = reason !== undefined && failure === undefined;
    limit.leave(this);
    if (this.#listener === undefined) {
      this.#asked?.reject(failure ?? new NineError("EIO", `The state Worker ended: ${reason}`));
      void this.#child.close();
    } else if (reason === undefined) {
      this.#listener.rested();
    } else {
      this.#undelivered = [...this.#lasting];
      if (failure === undefined) {
        this.#listener.died(new NineError("EIO", `The state Worker ended (${reason}): try again`));
      }
      const isFailing = phase.name === "starting" || phase.name === "running" && failures > 1;
      if (isFailing) this.#fail(failure?.errno ?? "EIO", reason);
    }
    run.exited(reason);
    if (this.#undelivered.length > 0) this.#child.send("need");
  }

  #fail(errno: number | "EIO", reason: string): void {
    this.#undelivered = [...this.#lasting];
    this.#listener?.failed(
      new NineError(errno, `The volume accepts no changes until its Worker starts: ${reason}`),
    );
  }

  #notify(): void {
    this.#changed?.resolve();
    this.#changed = undefined;
  }
}
