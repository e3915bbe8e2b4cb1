import { type BackOff, type ErrorKind, errorKindOf, reasonOf } from "../../os/mod.ts";
import type { Fences } from "./confine/mod.ts";
import { type Action, type Command, type Event, INITIAL, lastErrorOf, type State, step } from "./step.ts";

/** One life of a child: a Worker or a process. */
export interface Instance {
  /** Of a process. A Worker has its node's pid. */
  readonly pid?: number;
  /** Of a confined process. */
  readonly fences?: Fences;
  /** Asks it to finish its work and exit. Without this it is killed. */
  stop?(): void;
  /** Ends it as soon as possible. */
  kill(reason: string): void;
  /** Measured now; undefined where it cannot be. */
  memory?(): Promise<{ heapBytes: number } | { rssBytes: number } | undefined>;
}

/** How an instance reports to its supervisor. */
export interface Run {
  ready(): void;
  /** Call it when nothing of the instance is left. Without a reason, it had nothing to do. */
  exited(reason?: string, errorKind?: ErrorKind): void;
}

export interface ChildOptions {
  spawn(run: Run): Instance;
  /** Called when the phase has changed. */
  onChange?(state: State): void;
  /** Called for each new line of `log`. */
  onLog?(text: string): void;
  readonly backOff?: BackOff;
}

const LOG_LINES_MAX = 200;
const CRASH_TIMES_MAX = 10;
const REASON_LENGTH_MAX = 1000;

const listed = new Map<string, Child>();

/** The listed children of this process, by name. */
export const children: ReadonlyMap<string, Child> = listed;

/** Runs `step` for one child, with real time and real instances. It begins resting. */
export class Child {
  readonly #options: ChildOptions;
  #state = INITIAL;
  #instance: Instance | undefined;
  #timer: ReturnType<typeof setTimeout> | undefined;
  /** Events that came while another was being handled. */
  readonly #queue: Event[] = [];
  readonly #log: { readonly time: string; readonly text: string }[] = [];
  #isClosed = false;
  #stopping: PromiseWithResolvers<void> | undefined;

  constructor(options: ChildOptions) {
    this.#options = options;
  }

  get state(): State {
    return this.#state;
  }

  get lastError(): string | undefined {
    return lastErrorOf(this.#state);
  }

  get instance(): Instance | undefined {
    return this.#instance;
  }

  /** Its latest starts and deaths, the oldest first. */
  get log(): readonly { readonly time: string; readonly text: string }[] {
    return this.#log;
  }

  /** When it last died, as ISO 8601. */
  diedAt: string | undefined;
  /** When it last crashed, oldest first. A stop clears them. */
  crashTimesMs: readonly number[] = [];

  /** Adds it to `children`, and returns its name there. Only a process with several nodes repeats a name. */
  list(name: string): string {
    let free = name;
    for (let i = 2; listed.has(free); i++) free = `${name}~${i}`;
    listed.set(free, this);
    return free;
  }

  unlist(): void {
    for (const [name, child] of listed) if (child === this) listed.delete(name);
  }

  send(kind: Command | "need"): void {
    if (!this.#isClosed) this.#take({ kind });
  }

  /** Resolves when an instance that is stopping has exited, or has outlived a kill. */
  async stopped(): Promise<void> {
    // A queued event has been handled by then.
    await undefined;
    while (this.#state.phase.name === "stopping" && this.#state.deadlineMs !== undefined) {
      await (this.#stopping ??= Promise.withResolvers()).promise;
    }
  }

  /** Stops it for good. */
  close(): Promise<void> {
    this.unlist();
    this.#isClosed = true;
    this.#take({ kind: "stop" });
    return this.stopped();
  }

  #take(event: Event): void {
    if (this.#queue.push(event) > 1) return;
    for (; this.#queue.length > 0; this.#queue.shift()) {
      const before = this.#state;
      const [state, ...actions] = step(before, this.#queue[0], performance.now(), this.#options.backOff);
      this.#state = state;
      if (state.death !== before.death) this.diedAt = new Date().toISOString();
      if (state.phase.name === "stopped") this.crashTimesMs = [];
      else if (state.failures > before.failures) {
        this.crashTimesMs = [...this.crashTimesMs, Date.now()].slice(-CRASH_TIMES_MAX);
      }
      if (state.deadlineMs !== before.deadlineMs) this.#setTimer();
      for (const action of actions) this.#do(action);
      if (!this.#isClosed && state.phase !== before.phase) this.#options.onChange?.(state);
      this.#stopping?.resolve();
      this.#stopping = undefined;
    }
  }

  #setTimer(): void {
    clearTimeout(this.#timer);
    const { deadlineMs, phase } = this.#state;
    if (deadlineMs === undefined) return;
    this.#timer = setTimeout(() => this.#take({ kind: "deadline" }), deadlineMs - performance.now());
    if (phase.name === "running") Deno.unrefTimer(Number(this.#timer));
  }

  #do(action: Action): void {
    if (action.kind === "spawn") return this.#spawn();
    if (action.kind === "log") {
      this.#options.onLog?.(action.text);
      if (this.#log.push({ time: new Date().toISOString(), text: action.text }) > LOG_LINES_MAX) {
        this.#log.shift();
      }
    } else if (action.kind === "stop" && this.#instance?.stop) this.#instance.stop();
    else this.#instance?.kill(action.reason);
  }

  #spawn(): void {
    let isOver = false;
    const run: Run = {
      ready: () => isOver || this.#take({ kind: "ready" }),
      exited: (reason, errorKind) => {
        if (isOver) return;
        isOver = true;
        this.#instance = undefined;
        this.#take({ kind: "exited", reason: reason?.slice(0, REASON_LENGTH_MAX), errorKind });
      },
    };
    try {
      const instance = this.#options.spawn(run);
      if (!isOver) this.#instance = instance;
    } catch (thrown) {
      run.exited(reasonOf(thrown), errorKindOf(thrown));
    }
  }
}
