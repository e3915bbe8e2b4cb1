import { rmSync } from "node:fs";
import { pause } from "../../lib/async/pause.ts";
import { NineError } from "../../os/mod.ts";
import {
  CallChannel,
  type CallMessage,
  Child,
  type Instance,
  type Run,
  WorkerThread,
} from "../../lib/supervisor/mod.ts";
import type { Calls, Report, Start } from "./messages.ts";

export interface IndexWorkerOptions {
  readonly socket: string;
  readonly folder: string;
  /** A new Worker takes calls. With `hasRested`, the last one had finished all its work. */
  onReady(hasRested: boolean): void;
  onExit(): void;
}

const POLL_MS = 5;

/** The supervised Worker, and calls to it. It starts with the first call. */
export class IndexWorker {
  readonly child = new Child({ spawn: (run) => this.#spawn(run) });
  /** Set while a Worker is ready for calls. */
  #channel: CallChannel | undefined;
  #isFirst = true;
  #hasRested = false;
  #isClosed = false;
  /** The index is deleted when the Worker has exited. */
  #isUnwanted = false;

  constructor(readonly options: IndexWorkerOptions) {}

  get isReady(): boolean {
    return this.#channel !== undefined;
  }

  /** Throws EAGAIN if the Worker exits meanwhile. */
  async call<Name extends keyof Calls>(
    name: Name,
    ...args: Parameters<Calls[Name]>
  ): Promise<Awaited<ReturnType<Calls[Name]>>> {
    while (!this.#channel) {
      if (this.#isClosed) throw new NineError("ECONNRESET", "The node is stopping");
      if (this.child.lastError) {
        throw new NineError("EIO", `The Worker for search ${this.child.lastError}: see lux9 ps`);
      }
      this.child.send("need");
      await pause(POLL_MS);
    }
    const method = this.#channel.remote<Calls>()[name];
    return await Reflect.apply(method, undefined, args) as Awaited<ReturnType<Calls[Name]>>;
  }

  /** Ends a Worker that has no work, until the next call. */
  rest(): void {
    if (!this.#channel || this.#channel.hasPending) return;
    this.#hasRested = true;
    this.#end();
  }

  /** Ends the Worker, and deletes the index. */
  async forget(): Promise<void> {
    this.#hasRested = false;
    this.#isUnwanted = true;
    this.#end();
    while (this.#isUnwanted && this.child.instance) await pause(POLL_MS);
    this.#deleteIfUnwanted();
  }

  close(): Promise<void> {
    this.#isClosed = true;
    return this.child.close();
  }

  /** An exit without a reason is no death: the next call starts another Worker. */
  #end(): void {
    this.child.instance?.kill("");
  }

  #deleteIfUnwanted(): void {
    if (this.#isUnwanted) rmSync(this.options.folder, { recursive: true, force: true });
    this.#isUnwanted = false;
  }

  #spawn(run: Run): Instance {
    const { socket, folder, onReady, onExit } = this.options;
    const kill = (reason?: string) => {
      this.#channel = undefined;
      thread.kill(reason || undefined);
    };
    const channel: CallChannel = new CallChannel({
      post: (message, transfer) => thread.post(message, transfer),
    });
    const thread = new WorkerThread<Start | CallMessage, Report>(new URL("./worker.ts", import.meta.url), {
      name: "search",
      onMessage: (report) => {
        if (report.kind === "ready") {
          this.#channel = channel;
          run.ready();
          onReady(this.#hasRested);
          this.#isFirst = this.#hasRested = false;
        } else if (report.kind === "call") {
          channel.receive(report);
        } else {
          this.#isUnwanted ||= report.isDamaged;
          kill(report.reason);
        }
      },
      onExit: (reason) => {
        this.#channel = undefined;
        channel.close(
          new NineError("EAGAIN", `The Worker for search has ended${reason ? `: ${reason}` : ""}`),
        );
        this.#deleteIfUnwanted();
        onExit();
        run.exited(reason);
      },
    });
    thread.post({ socket, folder, isFirst: this.#isFirst });
    return { kill, memory: () => thread.memory() };
  }
}
