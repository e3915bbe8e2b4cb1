import type { HeldFiles } from "../store/mod.ts";
import { NineError } from "../../os/mod.ts";
import type { FromWorker, ToWorker } from "../volume/mod.ts";
import type { VolumeWriter } from "./volume_writer.ts";

/**
 * A job that runs while local changes are blocked and after all of them are applied, such as merging other
 * replicas' changes.
 */
export interface Incoming {
  /**
   * Runs the job. `last` is the last applied operation, and `held` has the files that clients hold open. All
   * commits must be durable on return, because later operations may refer to files that only the database
   * knows. The returned function is called after the main isolate was notified.
   */
  act(writer: VolumeWriter, last: number, held: HeldFiles): () => void;
  failed(thrown: unknown): void;
  /** It brings other replicas' changes into the tree. */
  readonly merges?: boolean;
}

type Held = Extract<ToWorker, { kind: "held" }>;

export interface ExclusiveWorkOptions {
  post(message: FromWorker): void;
  /** Called when a job has failed, before the job's own `failed`. */
  onFailed(): void;
}

/**
 * Runs jobs that exclude local changes. It asks the main isolate to block changes, which happens once all
 * earlier ones are logged. Then it runs one job, and reports the changed files to the main isolate.
 */
export class ExclusiveWork {
  readonly #options: ExclusiveWorkOptions;
  readonly #waiting: Incoming[] = [];
  /** Changed files that the main isolate does not know about yet. */
  #changed = new Set<number>();
  /** The record before the first of those changes. */
  #changedFrom: number | undefined;
  /** Whether the main isolate was asked to block changes, and its confirmation. */
  #isHoldAsked = false;
  #held: Held | undefined;

  constructor(options: ExclusiveWorkOptions) {
    this.#options = options;
  }

  /** Whether there is no job to run and no change to report. */
  get isIdle(): boolean {
    return !this.#isHoldAsked && this.#waiting.length === 0 && this.#changed.size === 0;
  }

  /** Whether local changes are blocked. A job can run once all logged operations are applied. */
  get isHeld(): boolean {
    return this.#held !== undefined;
  }

  add(batch: Incoming): void {
    this.#waiting.push(batch);
    this.ask();
  }

  /** Adds a job, and resolves with its result after the main isolate was notified. See `Incoming`. */
  run<T>(
    act: (writer: VolumeWriter, last: number, held: HeldFiles) => T,
    { merges = false } = {},
  ): Promise<T> {
    return new Promise((done, failed) =>
      this.add({
        act(writer, last, held) {
          const result = act(writer, last, held);
          return () => done(result);
        },
        failed,
        merges,
      })
    );
  }

  /** Asks the main isolate to block changes, if a job or a report is waiting and it was not asked already. */
  ask(): void {
    if (this.#isHoldAsked || this.#waiting.length === 0 && this.#changed.size === 0) return;
    this.#isHoldAsked = true;
    this.#options.post({ kind: "holds" });
  }

  held(message: Held): void {
    this.#held = message;
  }

  /** The main isolate could not block changes, so the first job fails. */
  unheld({ errno, message }: Extract<ToWorker, { kind: "unheld" }>): void {
    this.#isHoldAsked = false;
    this.#waiting.shift()?.failed(new NineError(errno, message));
  }

  /**
   * Runs the next job. All logged operations are applied, and no new one arrives until the changed files are
   * reported. If the job fails, this reports the failure and rethrows it.
   */
  take(writer: VolumeWriter): void {
    const { post, onFailed } = this.#options;
    const { last, files, uses, mergeRefusal } = this.#held!;
    this.#held = undefined;
    this.#isHoldAsked = false;
    let batch = this.#waiting.shift();
    for (; batch?.merges && mergeRefusal !== undefined; batch = this.#waiting.shift()) {
      batch.failed(new NineError("EBUSY", mergeRefusal));
    }
    try {
      const mergedFrom = writer.seq;
      const done = batch?.act(writer, last, Object.assign(new Set(files), { uses }));
      this.noteChanged(writer);
      if (done === undefined) writer.makeDurable();
      post({ kind: "received", changed: [...this.#changed], from: this.#changedFrom, mergedFrom });
      this.#changed = new Set();
      this.#changedFrom = undefined;
      done?.();
    } catch (thrown) {
      post({ kind: "received", changed: [] });
      onFailed();
      batch?.failed(thrown);
      throw thrown;
    }
  }

  /** Collects the files that the Worker itself changed, and reports new and resolved conflicts. */
  noteChanged(writer: VolumeWriter): void {
    for (const ino of writer.takeChanged()) this.#changed.add(ino);
    if (this.#changed.size > 0) this.#changedFrom ??= writer.seq - 1;
    const { came, went } = writer.conflicts.changes();
    if (came.length + went.length > 0) this.#options.post({ kind: "conflicts", came, went });
  }
}
