import { orAborted } from "../../../lib/async/or_aborted.ts";

/** Below the limit of `OnDemand`, with room for reading ahead. */
const BLOCKS_MAX = 192;

/** Bounds the bytes that are on their way into a cache. Readers of one block count once. */
export class FetchWindow {
  readonly #readers = new Map<string, number>();
  #bytes = 0;
  #left = Promise.withResolvers<void>();

  constructor(readonly bytesMax: () => number) {}

  async enter(block: string, bytes: number, signal: AbortSignal): Promise<Disposable> {
    const readers = this.#readers;
    const fits = () =>
      readers.size === 0 || readers.size < BLOCKS_MAX && this.#bytes + bytes <= this.bytesMax();
    while (!readers.has(block) && !fits()) await orAborted(this.#left.promise, signal);
    if (!readers.has(block)) this.#bytes += bytes;
    readers.set(block, (readers.get(block) ?? 0) + 1);
    return {
      [Symbol.dispose]: () => {
        if (readers.set(block, readers.get(block)! - 1).get(block)! > 0) return;
        readers.delete(block);
        this.#bytes -= bytes;
        this.#left.resolve();
        this.#left = Promise.withResolvers();
      },
    };
  }
}
