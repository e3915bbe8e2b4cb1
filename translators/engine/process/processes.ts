import { reasonOf } from "../../../os/mod.ts";
import { Child, type Instance, type Run } from "../../../lib/supervisor/mod.ts";
import { EngineError } from "../failure.ts";
import type { RunOrder } from "../protocol/messages.ts";
import type { Port, PortListener } from "../protocol/port.ts";
import { Connection } from "./connection.ts";
import { type EngineProcess, startProcess } from "./start_process.ts";

export interface ProcessesOptions {
  readonly library: string;
  /** Of compiled modules. */
  readonly folder: string;
  readonly landlockAbiMax?: number | undefined;
  /** Another one is for tests. */
  readonly program?: URL | undefined;
}

const NAME = "translators";
/** A process that the supervisor has restarted rests again, unless a run comes within this time. */
const UNUSED_MS = 60_000;

/**
 * The confined processes that run guests, each a child of the supervisor. A process serves one port and no other: the next
 * port of that child gets a fresh one.
 */
export class Processes {
  readonly #options: ProcessesOptions;
  readonly #children: { readonly name: string; readonly child: Child }[] = [];

  constructor(options: ProcessesOptions) {
    this.#options = options;
  }

  /** Throws an EngineError while the owner has one of them stopped. */
  open(listener: PortListener): Port {
    const stopped = this.#children.find(({ child: { state: { phase } } }) =>
      phase.name === "stopped" || phase.name === "stopping" && phase.by === "stop"
    );
    if (stopped) {
      const how = `echo start | lux9 put - /proc/${stopped.name}/ctl`;
      throw new EngineError("unavailable", `The process ${stopped.name} was stopped: ${how}`);
    }
    const lifeOf = (child: Child) => child.instance as ProcessInstance | undefined;
    const children = this.#children.map(({ child }) => child);
    const child = children.find((one) => lifeOf(one)?.isFree) ?? children.find((one) => !lifeOf(one)) ??
      this.#add();
    // This cuts a back-off short, since a run waits.
    child.send("start");
    return lifeOf(child)!.open(listener);
  }

  async close(): Promise<void> {
    await Promise.all(this.#children.map(({ child }) => child.close()));
  }

  #add(): Child {
    const child = new Child({ spawn: (run) => new ProcessInstance(this.#options, run) });
    this.#children.push({ name: child.list(NAME), child });
    return child;
  }
}

/** One process, from its start to its end. */
class ProcessInstance implements Instance {
  readonly #run: Run;
  readonly #unused = setTimeout(() => this.kill(), UNUSED_MS).unref();
  #process: EngineProcess | undefined;
  #connection: Connection | undefined;
  #listener: PortListener | undefined;
  /** The order that came before the process. */
  #early: RunOrder | undefined;
  #isEarlyStopped = false;
  #isReady = false;
  #isEnding = false;
  /** Why the node ended it. Undefined if it had nothing to do. */
  #reason: string | undefined;

  constructor(options: ProcessesOptions, run: Run) {
    this.#run = run;
    this.#live(options).catch((thrown) => `did not start: ${reasonOf(thrown)}`).then((how) => {
      clearTimeout(this.#unused);
      const wasEnding = this.#isEnding;
      this.#isEnding = true;
      // First, so that the pool's next attempt finds the supervisor's new process.
      run.exited(wasEnding ? this.#reason : how);
      this.#listener?.lose(`The process that runs translators ended: ${how}`);
    });
  }

  get pid(): number | undefined {
    return this.#process?.pid;
  }

  get fences(): Instance["fences"] {
    return this.#process?.fences;
  }

  get isFree(): boolean {
    return !this.#isEnding && this.#listener === undefined;
  }

  memory(): Promise<{ rssBytes: number } | undefined> {
    return this.#process?.memory?.() ?? Promise.resolve(undefined);
  }

  open(listener: PortListener): Port {
    clearTimeout(this.#unused);
    this.#listener = listener;
    if (this.#isReady) queueMicrotask(() => listener.hear({ kind: "ready" }));
    const end = (reason?: string) => {
      this.#listener = undefined;
      this.kill(reason);
    };
    return {
      post: (message) => {
        // The process forgets modules by itself.
        if (message.kind !== "run") return;
        if (this.#connection) this.#connection.run(message);
        else this.#early = message;
      },
      answer: (call, value, raw) => this.#connection?.answer(call, value, raw),
      refuse: (call, thrown) => this.#connection?.refuse(call, thrown),
      stop: (run) => {
        if (this.#connection) this.#connection.stop(run);
        else this.#isEarlyStopped = true;
      },
      end: () => end(),
      kill: end,
    };
  }

  kill(reason?: string): void {
    if (this.#isEnding) return;
    this.#isEnding = true;
    this.#reason = reason;
    this.#connection?.close();
    this.#process?.kill();
  }

  /** Resolves with the way in which the process ended. */
  async #live({ library, folder, landlockAbiMax, program }: ProcessesOptions): Promise<string> {
    const process = this.#process = await startProcess({
      program: program ?? new URL("./main.ts", import.meta.url),
      args: [library],
      read: [library, folder],
      folder,
      landlockAbiMax,
    });
    const connection = this.#connection = new Connection(process.stream);
    if (this.#early) connection.run(this.#early);
    if (this.#isEarlyStopped) connection.stop(this.#early!.run);
    this.#early = undefined;
    if (!this.#isEnding) {
      await connection.listen((message) => {
        if (message.kind === "ready") {
          this.#isReady = true;
          this.#run.ready();
        }
        this.#listener?.hear(message);
      }).catch((thrown) => this.kill(`broke the protocol: ${reasonOf(thrown)}`));
    }
    connection.close();
    process.kill();
    const how = await process.exited;
    return this.#reason ?? how;
  }
}
