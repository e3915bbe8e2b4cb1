import { errnoOf, type NineError, reasonOf } from "../../../9p/mod.ts";
import type { Log } from "../../log/mod.ts";
import type { News } from "../messages.ts";
import { now } from "../now.ts";
import type { GatedOptions } from "../snapshots.ts";
import type { OpenWrites } from "./open_writes.ts";
import type { StateWorker } from "../supervision/state_worker.ts";

export interface IncomingChangesOptions extends GatedOptions {
  readonly log: Log;
  readonly state: StateWorker;
  readonly openWrites: OpenWrites;
  mergeRefusal(): string | undefined;
}

/** The main isolate's part in merging other replicas' changes. Local changes wait while the Worker merges. */
export class IncomingChanges {
  readonly #options: IncomingChangesOptions;
  #receiving: PromiseWithResolvers<readonly string[]> | undefined;
  #isClosed = false;
  /** The last record that was shown when the index began to be ahead. */
  #aheadFrom: number | undefined;
  #isMissed = false;
  /** Holds that were asked for and have not ended. */
  #holds = 0;

  constructor(options: IncomingChangesOptions) {
    this.#options = options;
  }

  get isReceiving(): boolean {
    return this.#receiving !== undefined;
  }

  /** Whether the index may contain merged changes whose files the Worker has not reported yet. */
  get isAhead(): boolean {
    return this.#aheadFrom !== undefined;
  }

  /** Defined after a Worker has died: its list of changed files is lost, and the records after this one must tell them. */
  get missedFrom(): number | undefined {
    return this.#isMissed ? this.#aheadFrom : undefined;
  }

  /** The Worker has died, possibly after changing files. */
  missed(): void {
    this.#aheadFrom ??= this.#options.index().seq;
    this.#isMissed = true;
  }

  /** A successor runs. Missed changes are shown at the end of a hold, as all others are. */
  resume(): void {
    if (this.#isMissed && this.#holds === 0) this.hold();
  }

  /** The changed files were reported, which ends a hold. */
  reported(): void {
    this.#aheadFrom = undefined;
    this.#isMissed = false;
    this.#holds--;
  }

  /** Merges the changes, and returns the reason for each record that was refused. */
  async receive(news: News): Promise<readonly string[]> {
    // The earlier call's error goes to its own caller.
    while (this.#receiving !== undefined) await this.#receiving.promise.catch(() => {});
    this.#options.progress.checkAlive();
    const receiving = this.#receiving = Promise.withResolvers<readonly string[]>();
    this.#options.state.say({ kind: "receive", news });
    return await receiving.promise.finally(() => this.#receiving = undefined);
  }

  took(refused: readonly string[]): void {
    this.#receiving?.resolve(refused);
  }

  fail(error: NineError): void {
    this.#receiving?.reject(error);
  }

  /** Blocks local changes, now or soon, until the Worker reports the changed files. */
  hold(): void {
    this.#aheadFrom ??= this.#options.index().seq;
    this.#holds++;
    this.#options.openWrites.beforeReceiving(() => void this.#hold());
  }

  async #hold(): Promise<void> {
    const { log, state, gate, openWrites, append, settle, heldFiles, mergeRefusal } = this.#options;
    while (gate.closing !== undefined) await gate.closing.done.promise;
    if (this.#isClosed) return;
    gate.close();
    try {
      // The documents do not know unsettled writes.
      settle();
      const last = append({ kind: "receive", by: "", time: now() });
      const uses = openWrites.files?.uses();
      await log.sync();
      state.say({ kind: "held", last, files: heldFiles(), uses, mergeRefusal: mergeRefusal() });
    } catch (thrown) {
      gate.open();
      this.#holds--;
      state.say({ kind: "unheld", errno: errnoOf(thrown), message: reasonOf(thrown) });
    }
  }

  close(): void {
    this.#isClosed = true;
  }
}
