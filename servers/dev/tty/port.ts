import { errnoOf, NineError, reasonOf } from "lux9";
import { pause } from "../../../lib/async/pause.ts";
import type { LineSettings } from "./line_settings.ts";
import { Tty, unplugged } from "./tty.ts";

const RETRY_MS = 500;

export interface PortListener {
  onBytes(bytes: Uint8Array): void;
  /** The line has become usable, or the reason why it is not has changed. */
  onChange(failure: NineError | undefined): void;
}

/** Keeps a serial line open, and opens it again after a failure. */
export class Port implements AsyncDisposable {
  #state!: Tty | NineError;
  readonly #closing = new AbortController();
  readonly #running: Promise<void>;

  /** The first attempt is made at once. `settings` apply at each open. */
  constructor(readonly path: string, public settings: LineSettings, listener: PortListener) {
    this.#running = this.#run(listener);
  }

  /** Throws the reason while the line is not open. */
  get tty(): Tty {
    if (this.#state instanceof Tty) return this.#state;
    throw this.#state;
  }

  get failure(): NineError | undefined {
    return this.#state instanceof Tty ? undefined : this.#state;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#closing.abort();
    if (this.#state instanceof Tty) this.#state.stop();
    await this.#running;
  }

  async #run(listener: PortListener): Promise<void> {
    const { signal } = this.#closing;
    while (!signal.aborted) {
      try {
        const tty = this.#state = new Tty(this.path, this.settings);
        listener.onChange(undefined);
        await tty.receive((bytes) => listener.onBytes(bytes));
        this.#state = unplugged(this.path);
      } catch (thrown) {
        this.#state = new NineError(errnoOf(thrown), reasonOf(thrown));
      }
      listener.onChange(this.#state);
      await pause(RETRY_MS, signal);
    }
  }
}
