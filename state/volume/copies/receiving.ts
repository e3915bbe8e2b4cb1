import { errnoOf, type NineError, reasonOf } from "../../../9p/mod.ts";
import type { Log } from "../../log/mod.ts";
import type { Operation } from "../../operation/mod.ts";
import type { IndexReader } from "../../store/mod.ts";
import type { Following } from "../index_progress.ts";
import type { Gate } from "../change_gate.ts";
import type { News } from "../messages.ts";
import { now } from "../now.ts";
import type { OpenWrites } from "./open_writes.ts";
import type { StateWorker } from "../state_worker.ts";

export interface ReceivingOptions {
  readonly log: Log;
  readonly state: StateWorker;
  readonly following: Following;
  readonly gate: Gate;
  readonly openWrites: OpenWrites;
  index(): IndexReader;
  /** Gives the number of the operation. */
  append(operation: Operation): number;
  /** Makes versions of what was written. */
  settle(): void;
  /** Files that somebody has open. */
  heldFiles(): number[];
}

/** What others changed, as the Worker takes it in: changes of this side wait meanwhile. */
export class Receiving {
  readonly #options: ReceivingOptions;
  #receiving: PromiseWithResolvers<readonly string[]> | undefined;
  #isClosed = false;
  /** The last record that was shown when the index began to be ahead. */
  #aheadFrom: number | undefined;
  #isMissed = false;
  /** Holds that were asked for and have not ended. */
  #holds = 0;

  constructor(options: ReceivingOptions) {
    this.#options = options;
  }

  get isReceiving(): boolean {
    return this.#receiving !== undefined;
  }

  /** The index may have what no operation of this side did, and which files that are was not told yet. */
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
  told(): void {
    this.#aheadFrom = undefined;
    this.#isMissed = false;
    this.#holds--;
  }

  /** Says what of it was refused, and why. */
  async receive(news: News): Promise<readonly string[]> {
    while (this.#receiving !== undefined) await this.#receiving.promise.catch(() => {});
    this.#options.following.checkAlive();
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

  /** Changes wait from now or soon on, until the Worker says what is other. */
  hold(): void {
    this.#aheadFrom ??= this.#options.index().seq;
    this.#holds++;
    this.#options.openWrites.beforeReceiving(() => void this.#hold());
  }

  async #hold(): Promise<void> {
    const { log, state, gate, openWrites, append, settle, heldFiles } = this.#options;
    while (gate.closing !== undefined) await gate.closing.done.promise;
    if (this.#isClosed) return;
    gate.close();
    try {
      // Of what is written and in no version the documents know nothing.
      settle();
      const last = append({ kind: "receive", by: "", time: now() });
      const uses = openWrites.files?.uses();
      await log.sync();
      state.say({ kind: "held", last, files: heldFiles(), uses });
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
