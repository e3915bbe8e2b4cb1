import { rmSync } from "node:fs";
import { pause } from "../../lib/async/pause.ts";
import { NineError } from "../../os/mod.ts";
import { Child, type Instance, type Run, WorkerThread } from "../../lib/supervisor/mod.ts";
import type { Calls, Report, Request, Start } from "./messages.ts";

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
  #thread: WorkerThread<Start | Request, Report> | undefined;
  readonly #answers = new Map<number, PromiseWithResolvers<unknown>>();
  #lastId = 0;
  #isFirst = true;
  #hasRested = false;
  #isClosed = false;
  /** The index is deleted when the Worker has exited. */
  #isUnwanted = false;

  constructor(readonly options: IndexWorkerOptions) {}

  get isReady(): boolean {
    return this.#thread !== undefined;
  }

  /** Throws EAGAIN if the Worker exits meanwhile. */
  async call<Name extends keyof Calls>(
    name: Name,
    ...args: Parameters<Calls[Name]>
  ): Promise<Awaited<ReturnType<Calls[Name]>>> {
    while (!this.#thread) {
      if (this.#isClosed) throw new NineError("ECONNRESET", "The node is stopping");
      if (this.child.trouble) {
        throw new NineError("EIO", `The Worker for search ${this.child.trouble}: see lux9 ps`);
      }
      this.child.send("need");
      await pause(POLL_MS);
    }
    const answer = Promise.withResolvers<unknown>();
    this.#answers.set(++this.#lastId, answer);
    this.#thread.post({ id: this.#lastId, name, args });
    return await answer.promise as Awaited<ReturnType<Calls[Name]>>;
  }

  /** Ends a Worker that has no work, until the next call. */
  rest(): void {
    if (this.#answers.size > 0 || !this.#thread) return;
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
      this.#thread = undefined;
      thread.kill(reason || undefined);
    };
    const thread = new WorkerThread<Start | Request, Report>(new URL("./worker.ts", import.meta.url), {
      name: "search",
      onMessage: (report) => {
        if (report.kind === "ready") {
          this.#thread = thread;
          run.ready();
          onReady(this.#hasRested);
          this.#isFirst = this.#hasRested = false;
        } else if (report.kind === "answer") {
          this.#answers.get(report.id)!.resolve(report.value);
          this.#answers.delete(report.id);
        } else {
          this.#isUnwanted ||= report.isDamaged;
          kill(report.reason);
        }
      },
      onExit: (reason) => {
        this.#thread = undefined;
        for (const { reject } of this.#answers.values()) {
          reject(new NineError("EAGAIN", `The Worker for search has ended${reason ? `: ${reason}` : ""}`));
        }
        this.#answers.clear();
        this.#deleteIfUnwanted();
        onExit();
        run.exited(reason);
      },
    });
    thread.post({ socket, folder, isFirst: this.#isFirst });
    return { kill, memory: () => thread.memory() };
  }
}
