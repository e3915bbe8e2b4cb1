import { errnoOf, type MaybePromise, NineError, reasonOf, type RequestContext } from "../../../9p/mod.ts";
import { Serial } from "../../../lib/async/serial.ts";
import type { Input } from "../inputs/input.ts";
import type { ComputedStat } from "../output.ts";
import type { Draft } from "./draft.ts";

/** The node's operations for an open view. */
export interface Saving {
  readonly path: string;
  /** Writes the source, or throws why not. With `isAppend`, the draft has only grown at its end since the open. */
  save(edited: Input, isAppend: boolean, call: RequestContext): Promise<void>;
  /** Keeps a refused text, and returns its path. */
  keep(draft: Draft, reason: string, isPartial: boolean): Promise<string>;
  /** Frees the draft. */
  closed(): void;
}

/** A view that is open for writing. Writes go to a draft, which is saved as a whole at fsync and at close. */
export class OpenView {
  readonly #serial = new Serial();
  #savesWaiting = 0;
  /** Counts the draft's changes. */
  #changes: number;
  /** The count at the last save, refused or not. */
  #savedChanges = 0;
  #refusal: NineError | undefined;
  /** After a failed write the draft has a gap, and must not be saved. */
  #gap: unknown;
  #isAppend: boolean;

  constructor(
    readonly draft: Draft,
    readonly saving: Saving,
    readonly appends: boolean,
    isTruncated: boolean,
  ) {
    this.#changes = isTruncated ? 1 : 0;
    this.#isAppend = appends && !isTruncated;
  }

  /** Version 0 tells an import that the file is a draft, which ends with its connection. */
  look(): ComputedStat {
    return { size: this.draft.size, version: 0, mtimeSec: undefined };
  }

  read(offset: number, into: Uint8Array): number {
    return this.draft.read(offset, into);
  }

  write(offset: number, data: Uint8Array): MaybePromise<number> {
    const bytes = this.#savesWaiting > 0 ? data.slice() : data;
    return this.#change(() => {
      this.draft.write(this.appends ? this.draft.size : offset, bytes);
      return bytes.byteLength;
    });
  }

  truncate(size: number): MaybePromise<void> {
    return this.#change(() => {
      this.#isAppend = false;
      this.draft.truncate(size);
      if (size === 0) this.#gap = undefined;
    });
  }

  /** Saves. It repeats a refusal until the draft changes. */
  async sync(call: RequestContext): Promise<void> {
    await this.#queueSave(call, false);
    if (this.#refusal) throw this.#refusal;
  }

  /** Saves changes that no fsync has answered for. */
  async close(call: RequestContext): Promise<void> {
    try {
      if (await this.#queueSave(call, true) && this.#refusal) throw this.#refusal;
    } finally {
      this.saving.closed();
    }
  }

  #change<T>(act: () => T): MaybePromise<T> {
    const change = () => {
      this.#changes++;
      try {
        return act();
      } catch (thrown) {
        throw this.#gap = thrown;
      }
    };
    return this.#savesWaiting > 0 ? this.#serial.run(change) : change();
  }

  /** False if there was nothing to save. */
  async #queueSave(call: RequestContext, isLast: boolean): Promise<boolean> {
    this.#savesWaiting++;
    try {
      return await this.#serial.run(() => this.#save(call, isLast));
    } finally {
      // The writes that came meanwhile go first.
      this.#serial.run(() => this.#savesWaiting--);
    }
  }

  async #save(call: RequestContext, isLast: boolean): Promise<boolean> {
    const { draft, saving } = this;
    const changes = this.#changes;
    if (changes === this.#savedChanges) return false;
    this.#refusal = undefined;
    try {
      if (call.dropped) throw new NineError("EIO", "The connection ended before the view was closed");
      if (this.#gap) throw new NineError(errnoOf(this.#gap), `A write failed: ${reasonOf(this.#gap)}`);
      const edited = await draft.input(saving.path, () => changes === this.#changes);
      await saving.save(edited, this.#isAppend, call);
    } catch (thrown) {
      // The close will try again.
      if (call.signal.aborted && !isLast) throw thrown;
      const reason = reasonOf(thrown).replace(/(?<![.\s])[.\s]+$/, "");
      const kept = await this.#keep(reason);
      this.#refusal = new NineError(
        errnoOf(thrown),
        `Not saved. ${reason}. The source was left as it is, and ${kept}`,
      );
    }
    this.#savedChanges = changes;
    return true;
  }

  /** Says how much of the text was kept, since its writer may discard the only other copy. */
  async #keep(reason: string): Promise<string> {
    if (this.#gap && this.draft.size === 0) return "your text could not be kept";
    return await this.saving.keep(this.draft, reason, this.#gap !== undefined).then(
      (path) => `${this.#gap ? "only a part of " : ""}your text is in ${path}`,
      (failure) => `your text could not be kept: ${reasonOf(failure)}`,
    );
  }
}
