import { setTimeout as sleep } from "node:timers/promises";
import { isDeepStrictEqual } from "node:util";
import { type Client, NineError, reasonOf } from "../../../9p/mod.ts";
import {
  type SwapAction,
  swapDeadlineMs,
  type SwapEvent,
  type SwapJob,
  type SwapNote,
  type SwapState,
  swapStep,
} from "../../../lib/supervisor/swap_step.ts";
import type { WantedServer } from "../../../node/config/mod.ts";
import type { ServerInstance } from "../instance.ts";
import { foldersOf } from "../server_home.ts";
import { unpin } from "../versions.ts";
import { History } from "./history.ts";
import { Recorder } from "./recorder.ts";
import { Spare } from "./spare.ts";
import { stopInstance, SwapJobs, type Swappable, type SwapTerms } from "./swap_jobs.ts";
import { type Saved, startWith } from "./transfer.ts";
import { type Code, codeOf, Version } from "./version.ts";
import { WayBack } from "./way_back.ts";
import type { ServiceContext } from "../../../node/service/declaration.ts";

const PROBATION_SECONDS = 10;
/** The held requests get the processor before the old instance gets it for its exit. */
const RETIRE_MS = 10;
/** One failed start may be an accident. Waiting requests fail at the third. */
const UNSTARTABLE_STARTS = 2;

export interface SwapOptions extends Pick<SwapTerms, "whileStopped"> {
  readonly probationSeconds?: number | undefined;
  /** lux9.yaml names the new version already. */
  readonly isApplied?: boolean;
  /** The grants, limits and options of the new version. The old one keeps its own. */
  readonly entry?: WantedServer;
  /** A configuration is going back. */
  readonly isUndo?: boolean;
}

export interface Swapped {
  /** How long requests were held. Null if no instance was serving. */
  readonly pauseMs: number | null;
  readonly probationSeconds: number;
}

/** A swap under way. */
interface Running extends PromiseWithResolvers<Swapped> {
  readonly jobs: SwapJobs;
  readonly isApplied: boolean;
  /** It has changed the server's entry, which a failure must undo. */
  readonly hasOwnEntry: boolean;
  job?: AbortController;
  pauseMs?: number;
}

/** Runs `swapStep` for one server, with real time and real instances. It also chooses the instance that the supervisor starts. */
export class Swapper {
  readonly history: History;
  readonly recorder: Recorder;
  readonly spare = new Spare();
  /** The state that the server saved before its idle stop, until another instance serves. */
  idleState: Saved | undefined;
  readonly #server: Swappable;
  readonly #node: ServiceContext;
  readonly #log: (text: string) => void;
  readonly #wayBack: WayBack;
  #state: SwapState<Version>;
  #running: Running | undefined;
  /** Swaps wait for each other. */
  #queue: Promise<unknown>;
  /** Events that came while another was being handled. */
  readonly #events: SwapEvent<Version>[] = [];
  #timer: ReturnType<typeof setTimeout> | undefined;
  #isClosed = false;
  /** Ends of instances that no longer serve. */
  readonly #leaving = new Set<Promise<unknown>>();
  /** The note of a failed probation, until the next swap or restart. */
  #fallback: string | undefined;

  constructor(server: Swappable, node: ServiceContext, log: (text: string) => void) {
    this.#server = server;
    this.#node = node;
    this.#log = log;
    const { history, state } = foldersOf(node.home, server.name);
    this.#wayBack = new WayBack(server.name, state, () => server.handover.requests);
    this.history = new History(history);
    this.recorder = new Recorder(server.name, node, () => this.code);
    this.#state = { current: new Version(server.entry) };
    this.#queue = this.#remember();
  }

  /** The code of the current version. */
  get code(): Code {
    return this.#state.current.code;
  }

  /** The trouble with a swap, for the status. */
  get lastError(): string | undefined {
    return [this.#fallback, this.recorder.lastError].filter(Boolean).join("; it ") || undefined;
  }

  get isSwapping(): boolean {
    return this.#state.swap !== undefined;
  }

  /** Requests wait for a swap, so the server counts as serving, and not as hung. */
  get isHolding(): boolean {
    const job = this.#state.swap?.job;
    return job !== undefined && job !== "load" && job !== "restart";
  }

  /** Whether the end of the serving instance is part of a swap, and no concern of the supervisor. */
  get expectsExit(): boolean {
    return this.#state.swap?.isOldGone === true;
  }

  /** Fields for the server's status in /proc. */
  get status(): Record<string, string | number> {
    const { swap, probation, previous } = this.#state;
    return {
      ...swap && { swap: swap.job },
      ...probation && { probationSeconds: this.#probationSeconds },
      ...previous && { previous: `${previous}` },
      ...this.spare.pid !== undefined && { sparePid: this.spare.pid },
    };
  }

  /** The remaining time of the probation. */
  get #probationSeconds(): number {
    return Math.max(0, Math.ceil(((this.#state.probation?.endMs ?? 0) - performance.now()) / 1000));
  }

  /** Resolves when the new version serves. If it throws, the old one does. `code` is asked for when the swap has its turn. */
  swap(code: () => Promise<Code> | Code, options: SwapOptions = {}): Promise<Swapped> {
    const done = this.#queue.then(async () => this.#swap(new Version(await code()), options));
    this.#queue = done.catch(() => {});
    return done;
  }

  /** Swaps to a new process of the same version, and leaves lux9.yaml alone. */
  renew(): Promise<Swapped> {
    return this.swap(() => this.code, { probationSeconds: 0, isApplied: true });
  }

  /** The version before the last swap. */
  previousCode(): Code {
    if (this.#state.previous) return this.#state.previous.code;
    throw new NineError(
      "ENOENT",
      `The server ${this.#server.name} has no previous version: it was never swapped for other code, or it runs in place and so has no copies`,
    );
  }

  /** The instance for the supervisor to start now. */
  nextInstance(): ServerInstance {
    if (this.#state.swap?.job === "restart") return this.#running!.jobs.takeLoaded();
    return this.spare.take() ?? this.#server.newInstance(this.#server.entry);
  }

  /** Starts that instance. */
  async start(instance: ServerInstance): Promise<Client> {
    const saved = this.idleState;
    if (!this.#isRestarted(instance)) {
      if (!saved) return await this.#wayBack.start(instance);
      await this.#wayBack.copy.putBack();
      return await startWith(instance, saved, true);
    }
    const { jobs } = this.#running!;
    jobs.saved = saved;
    await jobs.copyState();
    return await (saved ? startWith(instance, saved, jobs.terms.isUndo) : instance.start());
  }

  /** The supervisor's instance serves. */
  onReady(instance: ServerInstance): void {
    this.idleState = undefined;
    if (this.#isRestarted(instance)) this.#take({ kind: "done" });
    else if (this.#state.abandoned) {
      this.#await(this.#forget(this.#state.abandoned));
      this.#take({ kind: "started" });
      this.#record(undefined);
    }
    this.#discardCopy();
    this.keepSpare();
  }

  /** The supervisor's instance has crashed. Call it before the supervisor learns of that. */
  onDied(instance: ServerInstance, reason: string, failedStarts: number): void {
    const isOthers = this.#state.swap?.job === "restart" && instance !== this.#running!.jobs.next;
    if (!isOthers) this.#take({ kind: failedStarts < UNSTARTABLE_STARTS ? "died" : "unstartable", reason });
  }

  /** The supervisor's phase has changed. A command to stop, restart or kill ends a swap. */
  onPhase(): void {
    const { phase } = this.#server.child.state;
    if (
      phase.name === "stopped" ||
      phase.name === "stopping" && !(this.#state.swap?.job === "restart" && phase.by === "restart")
    ) {
      this.#fallback = undefined;
      this.idleState = undefined;
      // A restart is to take up changes of the machine, such as a granted file that was replaced.
      if (phase.name === "stopping" && phase.by === "restart") this.dropSpare();
      this.#take({
        kind: "cancel",
        reason: `it was ${phase.name === "stopping" ? phase.reason : "stopped"}`,
      });
    }
    this.keepSpare();
  }

  /** Starts or ends the spare, as the entry asks. Only a running module has one. */
  keepSpare(): void {
    const { entry, child } = this.#server;
    const { name } = child.state.phase;
    if (!entry.spare || entry.exec || name === "stopped" || name === "resting") this.dropSpare();
    else if (name === "running" && !this.isSwapping && !this.#isClosed) {
      this.spare.keep(() => this.#server.newInstance({ ...this.#server.entry, ...this.#state.current.code }));
    }
  }

  /** Ends the spare, which was started for an entry that no longer holds. */
  dropSpare(): void {
    this.#await(this.spare.drop());
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    this.recorder.close();
    this.#take({ kind: "cancel", reason: "it was stopped" });
    clearTimeout(this.#timer);
    this.dropSpare();
    await Promise.all([...this.#leaving, this.history.close()]);
    await this.#queue;
    await this.#wayBack.copy.discard();
  }

  /** Whether this is the new version of a swap that found nothing serving. */
  #isRestarted(instance: ServerInstance): boolean {
    return this.#state.swap?.job === "restart" && instance === this.#running!.jobs.next;
  }

  /** The copy of the state folder stays during a probation, and while a configuration may still be undone. */
  #discardCopy(): void {
    void this.#node.configuration.idle.then(() => {
      if (!this.#running && !this.#state.probation && !this.#isClosed) return this.#wayBack.copy.discard();
    });
  }

  /** Takes up the previous version and an unfinished probation of an earlier node, if they are about this code. */
  async #remember(): Promise<void> {
    const stored = await this.history.read();
    const { current } = this.#state;
    if (stored === undefined || this.#isClosed) return;
    if (stored.current.id !== current.id) {
      // The node was killed before lux9.yaml named the version that served.
      if (stored.before?.current.id === current.id) this.#state = { current, abandoned: stored.current };
      return;
    }
    const { abandoned, previous, before, probationSeconds = PROBATION_SECONDS } = stored;
    const endMs = performance.now() + probationSeconds * 1000;
    this.#state = { current, previous, abandoned, probation: before && { endMs, before } };
    this.#setTimer();
  }

  async #swap(next: Version, options: SwapOptions): Promise<Swapped> {
    const { name, entry: before, child } = this.#server;
    const { isApplied = false, isUndo = false, entry = before, whileStopped } = options;
    if (this.#isClosed) throw new NineError("ENOENT", `The server ${name} was removed`);
    const probationSeconds = options.probationSeconds ?? entry.probation ?? PROBATION_SECONDS;
    const wasStopped = child.state.phase.name === "stopped";
    const old = this.#state.current;
    // A full disk must not keep a grant from being withdrawn, or a configuration from going back.
    const needsCopy = !wasStopped && !isUndo && next.id !== old.id;
    const jobs = new SwapJobs(this.#server, this.#wayBack, next, { before, isUndo, needsCopy, whileStopped });
    if (options.entry) this.#server.entry = { ...entry, ...old.code };
    const hasOwnEntry = options.entry !== undefined;
    const { promise } = this.#running = { jobs, isApplied, hasOwnEntry, ...Promise.withResolvers() };
    this.#take({ kind: "swap", next, probationMs: probationSeconds * 1000, isApplied });
    try {
      const swapped = await promise;
      await this.#forget(old);
      return swapped;
    } catch (thrown) {
      if (wasStopped) child.send("stop");
      await Promise.all(this.#leaving);
      await this.#wayBack.copy.putBack().catch((failure) => this.#log(reasonOf(failure)));
      await this.#forget(next);
      throw thrown;
    } finally {
      this.#running = undefined;
      this.#discardCopy();
      this.keepSpare();
    }
  }

  #take(event: SwapEvent<Version>): void {
    if (this.#events.push(event) > 1) return;
    for (; this.#events.length > 0; this.#events.shift()) {
      const before = this.#state;
      const [state, ...actions] = swapStep(before, this.#events[0], performance.now());
      this.#state = state;
      if (actions.some((action) => action.kind === "record" && action.isFallback)) {
        this.#fallBack();
      }
      if (before.swap || before.probation || before.abandoned) this.#useCode();
      this.#setTimer();
      for (const action of actions) this.#do(action, before);
    }
  }

  #fallBack(): void {
    this.#wayBack.onFallback(this.#state.current);
    this.#server.handover.renumber();
    this.dropSpare();
  }

  /** The user will fix the source of a version that has failed or was undone, and its copy must not run instead. */
  async #forget({ id, code }: Version): Promise<void> {
    const { current, previous } = this.#state;
    if (id !== current.id && id !== previous?.id) {
      await unpin(this.#node.home, this.#server.name, code).catch(() => {});
    }
  }

  /** Gives the server's entry the code of the instance that serves, or is starting. */
  #useCode(): void {
    const { swap, current } = this.#state;
    const { entry } = this.#server;
    const { code } = swap?.job === "switch" || swap?.job === "restart" ? swap.next : current;
    if (!isDeepStrictEqual(codeOf(entry), code)) this.#server.update({ ...entry, ...code });
  }

  #setTimer(): void {
    clearTimeout(this.#timer);
    const ms = swapDeadlineMs(this.#state) - performance.now();
    if (ms < Infinity && !this.#isClosed) {
      this.#timer = setTimeout(() => this.#take({ kind: "deadline" }), ms + 1);
    }
  }

  #do(action: SwapAction, before: SwapState<Version>): void {
    const server = this.#server;
    const running = this.#running!;
    switch (action.kind) {
      case "run":
        return this.#run(action.job, running);
      case "abandon":
        running.job?.abort();
        if (running.hasOwnEntry) server.update({ ...running.jobs.terms.before, ...this.code });
        if (before.swap?.job === "restart") server.handover.renumber();
        return this.#await(running.jobs.abandon());
      case "promote":
        server.replaceInstance(running.jobs.next);
        return this.#await(sleep(RETIRE_MS, running.jobs.old!).then(stopInstance));
      case "release":
        running.pauseMs = Math.round((performance.now() - running.jobs.heldAtMs!) * 10) / 10;
        return server.handover.release();
      case "lose": {
        const exited = server.replaceInstance(undefined);
        return this.#await(running.jobs.abandon(running.jobs.old).then(() => exited(action.reason)));
      }
      case "note":
        return this.#note(action.step, action.reason, before);
      case "record":
        if (action.isFallback) return this.#record(`server ${server.name} failed in probation`);
        // Released requests go on only after this turn.
        this.#wayBack.onServing(
          running.jobs.hasCopied && !hasOwnClients(server.entry) ? before.current : undefined,
        );
        if (!this.#state.probation) this.#wayBack.keep(undefined);
        else if (!before.probation || before.current.id !== this.#state.current.id) {
          this.#wayBack.keep(running.jobs.saved);
        }
        this.#fallback = undefined;
        this.dropSpare();
        return this.#record(running.isApplied ? undefined : `server swap ${server.name}`);
      case "answer": {
        if (action.failure === undefined) {
          return running.resolve({
            pauseMs: running.pauseMs ?? null,
            probationSeconds: this.#probationSeconds,
          });
        }
        void this.#writeHistory().catch(() => {});
        let message = `The server ${server.name} was not swapped: ${action.failure}`;
        if (before.swap?.job === "save" && server.isServing) {
          message = `${
            message.replace(/\.$/, "")
          }. To swap without its state in memory, run lux9 server stop ${server.name} first`;
        }
        return running.reject(new NineError("EIO", message));
      }
    }
  }

  #run(job: SwapJob, running: Running): void {
    if (job === "restart") {
      this.#server.handover.renumber();
      return this.#server.restart();
    }
    const { signal } = running.job = new AbortController();
    running.jobs.run(job, this.#state.current, signal).then(
      (result) => signal.aborted || this.#take({ kind: "done", ...result }),
      (thrown) => signal.aborted || this.#take({ kind: "failed", reason: reasonOf(thrown) }),
    );
  }

  #note(step: SwapNote, reason: string | undefined, before: SwapState<Version>): void {
    const { current } = this.#state;
    const { jobs, pauseMs } = this.#running ?? {};
    const texts: Record<SwapNote, () => string> = {
      load: () => `loading ${jobs!.version} beside ${current}`,
      restart: () =>
        `nothing serves, so the new version starts ${
          this.idleState ? "with the state of the idle stop" : "without a state"
        }`,
      hold: () => "holding requests",
      save: () => "saving the state",
      stop: () => "stopping the old version, before the new one opens its files",
      switch: () => `moving ${bytesOf(jobs!.saved!)} bytes of state and the open files to the new version`,
      return: () => `starting ${current} again`,
      swapped: () =>
        `${current} serves${pauseMs === undefined ? "" : ` after a pause of ${pauseMs} ms`}, ` +
        `on probation for ${this.#probationSeconds} s`,
      failed: () => `${jobs!.version}: ${reason}`,
      passed: () => `${current} has passed its probation`,
      fallback: () => `went back to ${current}, because ${before.current} died in probation: ${reason}`,
      forward: () => `runs ${current} again, because ${before.current} does not start any more: ${reason}`,
    };
    const text = texts[step]();
    this.history.add(step, text);
    if (step === "fallback" || step === "forward") this.#fallback = text;
    if (["swapped", "failed", "fallback", "forward"].includes(step)) this.#log(`${step}: ${text}`);
    if (step !== "passed") return;
    this.#wayBack.onPassed();
    this.#discardCopy();
    void this.#writeHistory().catch(() => {});
  }

  /** Writes the history, and then, unless `reason` is undefined, lux9.yaml. */
  #record(reason: string | undefined): void {
    // Without its history a server only cannot be rolled back by a later node.
    const written = this.#writeHistory().catch((thrown) => this.#log(reasonOf(thrown)));
    if (reason !== undefined) this.recorder.write(reason, written);
  }

  #writeHistory(): Promise<void> {
    const { current, previous, probation, abandoned } = this.#state;
    return this.#isClosed ? Promise.resolve() : this.history.write({
      current,
      previous,
      abandoned,
      before: probation?.before,
      probationSeconds: this.#probationSeconds,
    });
  }

  #await(end: Promise<unknown>): void {
    this.#leaving.add(end);
    void end.then(() => this.#leaving.delete(end));
  }
}

/** Whether it may answer requests that the node does not see. */
function hasOwnClients({ grants = {} }: WantedServer): boolean {
  return Boolean(grants.listen?.length || grants.network || grants.unconfined);
}

function bytesOf({ pieces }: Saved): number {
  return pieces.reduce((sum, { byteLength }) => sum + byteLength, 0);
}
