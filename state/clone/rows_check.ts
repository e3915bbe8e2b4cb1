import type { Reached } from "./contents_check.ts";
import { NineError, type StartedWorker, startWorker } from "../../os/mod.ts";
import type { FoundWrong, FromCheck, ToCheck } from "./rows_check_worker.ts";
import { wrongRows } from "../verify/mod.ts";

/**
 * Verifies a received database and its chunks on two cores. A Worker checks chunks while their packs arrive,
 * and at the end all rows except the documents'. This thread checks the documents, which takes most of the
 * time.
 */
export class RowsCheck implements Disposable {
  readonly #worker: StartedWorker | undefined;
  readonly #port: StartedWorker | MessagePort;
  readonly #begun = Promise.withResolvers<void>();
  readonly #found = Promise.withResolvers<FoundWrong>();
  #hasContents = false;

  /**
   * `port` leads to a running Worker that was sent the other end with `listen`. Without it, this starts a
   * Worker.
   */
  constructor(port?: MessagePort) {
    this.#worker = port === undefined
      ? startWorker(new URL("./rows_check_worker.ts", import.meta.url), "check")
      : undefined;
    this.#port = port ?? this.#worker!;
    // `free` and `found` report failures.
    for (const { promise } of [this.#begun, this.#found]) promise.catch(() => {});
    this.#port.onmessage = ({ data }: MessageEvent<FromCheck>) =>
      data.kind === "begun" ? this.#begun.resolve() : this.#found.resolve(data);
    if (this.#worker === undefined) return;
    this.#worker.onerror = (event) => {
      event.preventDefault();
      const error = new NineError("EIO", `The received copy could not be checked: ${event.message}`);
      for (const { reject } of [this.#begun, this.#found]) reject(error);
    };
  }

  /** Call when the chunk rows are committed, before their packs arrive. */
  begin(folder: string): void {
    this.#hasContents = true;
    this.#say({ kind: "contents", folder });
  }

  /** Reports how far the packs have arrived. */
  reached(reached: Reached): void {
    if (this.#hasContents) this.#say({ kind: "reached", ...reached });
  }

  /** Resolves when the Worker has stopped reading the database, so that it may be written. */
  async free(): Promise<void> {
    if (this.#hasContents) await this.#begun.promise;
  }

  /**
   * Checks the database, which must not be written meanwhile, and returns all problems. Throws EIO if the
   * check cannot run.
   */
  async found(folder: string): Promise<FoundWrong> {
    this.#say({ kind: "rows", folder });
    const inDocuments = wrongRows(folder, "documents");
    const { problems, damaged } = await this.#found.promise;
    return { problems: [...problems, ...inDocuments], damaged };
  }

  #say(message: ToCheck): void {
    this.#port.postMessage(message, []);
  }

  [Symbol.dispose](): void {
    if (this.#port instanceof MessagePort) this.#port.close();
    this.#worker?.terminate();
  }
}
