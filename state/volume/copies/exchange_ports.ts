import type { Log } from "../../log/mod.ts";
import { NineError } from "../../../os/mod.ts";
import { ExchangePort } from "../exchange_port.ts";
import type { IndexProgress } from "../index/index_progress.ts";
import type { OpenWrites } from "./open_writes.ts";
import type { StateWorker } from "../supervision/state_worker.ts";

/** The main isolate's ends of the Worker's exchanges with other replicas. */
export class ExchangePorts {
  readonly #state: StateWorker;
  readonly #log: Log;
  readonly #progress: IndexProgress;
  readonly #writes: OpenWrites;
  readonly #open = new Map<number, ExchangePort>();
  #last = 0;
  /** The number of exchanges that wait for the Worker before they begin. */
  #beginning = 0;

  constructor(state: StateWorker, log: Log, progress: IndexProgress, writes: OpenWrites) {
    this.#state = state;
    this.#log = log;
    this.#progress = progress;
    this.#writes = writes;
  }

  get isAny(): boolean {
    return this.#open.size > 0;
  }

  /** Whether any exchange is open or about to begin. */
  get isAnySoon(): boolean {
    return this.isAny || this.#beginning > 0;
  }

  /** The exchange also waits for `prepared`. */
  async begin(prepared?: Promise<unknown>): Promise<ExchangePort> {
    this.#progress.checkAlive();
    // This starts the Worker if it has exited. It does not exit while an exchange is open.
    const id = ++this.#last;
    this.#beginning++;
    try {
      if (prepared) await prepared;
      this.#state.say({ kind: "logged", last: this.#writes.applicable(this.#log.synced) });
      await this.#state.settled();
      // An exchange must include every change that was acknowledged before it: a part of them may be a state
      // that no client ever saw. If the index cannot catch up, as on a full disk, still exchange what it has.
      await this.#progress.caughtUp(this.#writes.beforeExchange()).catch(() => {});
      this.#progress.checkAlive();
      if (!this.#state.isRunning) {
        throw this.#progress.stuck ?? new NineError("EAGAIN", "The state Worker does not run");
      }
    } finally {
      this.#beginning--;
    }
    const exchange = new ExchangePort({
      post: (frame) => this.#state.say({ kind: "exchange", id, frame }),
      onRead: (bytes) => this.#state.say({ kind: "exchangeRead", id, bytes }),
      onClose: () => {
        if (this.remove(id)) this.#state.say({ kind: "exchangeClosed", id });
      },
    });
    this.#open.set(id, exchange);
    return exchange;
  }

  get(id: number): ExchangePort | undefined {
    return this.#open.get(id);
  }

  remove(id: number): boolean {
    return this.#open.delete(id);
  }

  /** Makes the next read of every exchange fail. */
  fail(error: NineError): void {
    for (const exchange of this.#open.values()) exchange.end(error);
    this.#open.clear();
  }
}
