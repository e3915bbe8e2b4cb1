import {
  type ExchangePort,
  FRAME,
  type Frame,
  packFrame,
  type VolumeStore,
} from "../../../state/volume/mod.ts";
import type { ExchangeEvent, ExchangeRequest } from "../../../state/worker/mod.ts";

/** Drives this node's end of an exchange. The command comes from this node; only messages pass to and from the peer. */
export class ExchangeDriver {
  readonly #exchange: ExchangePort;
  readonly #aborter = new AbortController();
  #told: ExchangeEvent | undefined;

  private constructor(exchange: ExchangePort) {
    this.#exchange = exchange;
  }

  static async begin(store: VolumeStore, request: Partial<ExchangeRequest>): Promise<ExchangeDriver> {
    const own = new ExchangeDriver(await store.exchange());
    const payload = new TextEncoder().encode(JSON.stringify(request));
    await own.#exchange.write(packFrame({ kind: FRAME.word, payload }));
    return own;
  }

  /** The Worker's latest report of progress or result. */
  get told(): ExchangeEvent | undefined {
    return this.#told;
  }

  /** Yields the messages for the peer, until the exchange ends or is closed. */
  async *messages(): AsyncGenerator<Uint8Array> {
    const { signal } = this.#aborter;
    for (;;) {
      let frame: Frame | undefined;
      try {
        frame = await this.#exchange.next(signal);
      } catch (thrown) {
        if (signal.aborted) return;
        throw thrown;
      }
      if (frame === undefined) return;
      if (frame.kind === FRAME.message) yield frame.payload;
      else this.#told = JSON.parse(new TextDecoder().decode(frame.payload)) as ExchangeEvent;
    }
  }

  /** Passes on a message from the peer, and resolves when there is room for more. An ended exchange drops it. */
  async take(message: Uint8Array): Promise<void> {
    try {
      await this.#exchange.give([{ kind: FRAME.message, payload: message }]);
    } catch {
      // The exchange has ended, and `told` says why.
    }
  }

  close(): void {
    this.#aborter.abort();
    this.#exchange.close();
  }
}
