import { closeSync, openSync, readSync } from "node:fs";
import { notesOf, type Result, type Spool } from "../../cache/mod.ts";
import type { Asked, SoFar } from "../../engine/mod.ts";
import { Errno, errnoOf } from "../../../os/mod.ts";
import { Askers } from "./askers.ts";
import { type Inputs, UNWANTED } from "../inputs/input.ts";

/** Ends a run whose module has failed. The next stage may read the output up to there. */
export class Unfinished {
  constructor(readonly thrown: unknown, readonly output: Result) {}
}

/**
 * One run of a module, shared by all who want its result: it goes on as long as one of them holds it. What the module
 * has written can be read before it ends.
 */
export class SharedRun {
  readonly askers: Askers;
  /** Its inputs, until it has verified them or has failed. */
  inputs: Inputs | undefined;
  /** The notes from before its output was long. Set when that has begun. */
  firstNotes: string | undefined;
  /** Set if the output so far may depend on this. */
  asked: Asked | undefined;
  readonly #aborter = new AbortController();
  #holders = 0;
  #spoolFd = -1;
  #written = 0;
  #waiting = Promise.withResolvers<void>();
  /** Whole, unless the run has failed. */
  #output: Result | undefined;
  #failure: { readonly thrown: unknown } | undefined;

  /**
   * `begin` starts the run, and calls back with how much of the output stands in the spool file. The user who asks for it
   * holds it next.
   */
  constructor(
    readonly spool: Spool,
    begin: (
      signal: AbortSignal,
      askers: Askers,
      onProgress: (bytes: number, soFar?: SoFar) => void,
    ) => Promise<Result>,
  ) {
    this.askers = new Askers(spool.user);
    this.ended = this.#end(
      begin(this.#aborter.signal, this.askers, (bytes, soFar) => this.#progress(bytes, soFar)),
    );
  }

  async #end(running: Promise<Result>): Promise<void> {
    try {
      const ended = await running.catch((thrown) =>
        thrown instanceof Unfinished ? thrown : Promise.reject(thrown)
      );
      const output = ended instanceof Unfinished ? ended.output : ended;
      // Held until the last reader leaves, so that reads in progress can continue.
      output.hold();
      this.#output = output;
      this.asked ??= output.about.asked;
      if (ended instanceof Unfinished) this.#failure = ended;
      if (this.#holders === 0) output.release();
    } catch (thrown) {
      this.#failure = { thrown };
    }
    this.#closeSpool();
    this.#wake();
  }

  /** Resolves when the run is over, however it ended; it never rejects. */
  readonly ended: Promise<void>;

  /** The result, once there is one; throws why there is none. */
  get result(): Result | undefined {
    if (this.#failure) throw this.#failure.thrown;
    return this.#output;
  }

  /** What the module had written when it failed. */
  get unfinished(): Result | undefined {
    return this.#failure && this.#output;
  }

  /** How much of a long output can be read while it runs. */
  get written(): number {
    return this.#written;
  }

  /** Resolves when a long output has begun, or the run has ended. */
  async begun(): Promise<void> {
    while (this.isRunning && this.#written === 0) await this.more();
  }

  get isRunning(): boolean {
    return !this.#output && !this.#failure;
  }

  get failure(): { readonly thrown: unknown } | undefined {
    return this.#failure;
  }

  get hasFailed(): boolean {
    return this.#failure !== undefined;
  }

  /** Whether it failed for a reason specific to the first user: module suspended, queue full, or quota exceeded. */
  get isRefused(): boolean {
    if (this.#failure === undefined) return false;
    const errno = errnoOf(this.#failure.thrown);
    return errno === Errno.EAGAIN || errno === Errno.ENOSPC;
  }

  /** Keeps the run going until that user calls `release`. */
  hold(user: string): void {
    this.askers.add(user);
    if (this.#holders++ === 0) this.#output?.hold();
  }

  release(user: string): void {
    this.askers.remove(user);
    if (--this.#holders > 0) return;
    if (this.#output) this.#output.release();
    else if (!this.#failure) {
      this.#aborter.abort(UNWANTED);
    }
  }

  /** Whether the run was cancelled. A later caller needs a new one. */
  get isAborted(): boolean {
    return this.#aborter.signal.aborted;
  }

  /** Reads from `offset` on. Returns the count, 0 at the end, undefined while it is not written yet. */
  read(offset: number, into: Uint8Array): number | undefined {
    const { result } = this;
    if (result) return result.read(offset, into);
    const count = Math.min(into.byteLength, this.#written - offset);
    if (count <= 0) return undefined;
    if (this.#spoolFd < 0) {
      try {
        this.#spoolFd = openSync(this.spool.path, "r");
      } catch (thrown) {
        if (errnoOf(thrown) !== Errno.ENOENT) throw thrown;
        // The Worker removes the file of a run that failed, and then says why.
        return undefined;
      }
    }
    return readSync(this.#spoolFd, into, 0, count, offset);
  }

  /** Resolves when more has been written, or the run has ended. */
  more(): Promise<void> {
    return this.#waiting.promise;
  }

  #progress(bytes: number, { asked, stderr }: SoFar = {}): void {
    this.asked ??= asked;
    this.firstNotes ??= stderr && notesOf(stderr);
    if (!this.spool.grow(bytes)) return this.#aborter.abort(this.spool.refusal);
    this.#written = bytes;
    this.#wake();
  }

  #wake(): void {
    this.#waiting.resolve();
    this.#waiting = Promise.withResolvers();
    if (!this.isRunning) this.#waiting.resolve();
  }

  #closeSpool(): void {
    if (this.#spoolFd < 0) return;
    closeSync(this.#spoolFd);
    this.#spoolFd = -1;
  }
}
