import { type ExchangePort, FRAME, type Frame, packFrame, type VolumeStore } from "../../state/volume/mod.ts";
import type { Told, Wish } from "../../state/worker/mod.ts";

/** This node's end of an exchange: it is told what is wanted here, and only messages leave it or come to it. */
export class ExchangeDriver {
  readonly #exchange: ExchangePort;
  readonly #aborter = new AbortController();
  #told: Told | undefined;

  private constructor(exchange: ExchangePort) {
    this.#exchange = exchange;
  }

  static async begin(store: VolumeStore, wish: Partial<Wish>): Promise<ExchangeDriver> {
    const own = new ExchangeDriver(await store.exchange());
    const payload = new TextEncoder().encode(JSON.stringify(wish));
    await own.#exchange.write(packFrame({ kind: FRAME.word, payload }));
    return own;
  }

  /** What it told last of how it goes, or ended. */
  get told(): Told | undefined {
    return this.#told;
  }

  /** The messages for the other side, until it has ended or was closed. */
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
      else this.#told = parseTold(frame);
    }
  }

  /** Takes a message of the other side; resolves when there is room for more. One that has ended hears no more. */
  async take(message: Uint8Array): Promise<void> {
    try {
      await this.#exchange.write(packFrame({ kind: FRAME.message, payload: message }));
    } catch {
      // Why it ended it has told.
    }
  }

  close(): void {
    this.#aborter.abort();
    this.#exchange.close();
  }
}

function parseTold({ payload }: Frame): Told {
  return JSON.parse(new TextDecoder().decode(payload)) as Told;
}
