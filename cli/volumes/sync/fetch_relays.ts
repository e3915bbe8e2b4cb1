import { FRAME } from "../../../state/volume/mod.ts";
import { withEnds } from "./with_ends.ts";
import { type End, wordOf } from "../../../faces/client/conflicts/mod.ts";
import type { Pair } from "./pairs.ts";
import type { Side } from "./side.ts";

/** Relays on-demand fetches of contents between two copies, until either ends or `signal` is aborted. */
async function relayFetches(
  { here, there }: Pair,
  mine: Side,
  theirs: Side,
  signal: AbortSignal,
): Promise<void> {
  const over = new AbortController();
  const either = AbortSignal.any([signal, over.signal]);
  const pump = async (from: End, to: End) => {
    try {
      await from.write(wordOf({ do: "fetch" }));
      for (;;) {
        const frames = await from.read(either);
        if (frames.length === 0) return;
        for (const frame of frames) if (frame.kind === FRAME.message) await to.write(frame);
      }
    } finally {
      over.abort();
    }
  };
  // Errors are ignored: the next round of `sync --watch` opens the relay again.
  await withEnds(
    mine.end(here),
    theirs.end(there),
    (own, other) => Promise.allSettled([pump(own, other), pump(other, own)]),
  );
}

/** The open fetch relays, one for each volume. */
export class FetchRelays implements AsyncDisposable {
  readonly #open = new Map<string, Promise<void>>();
  readonly #aborter = new AbortController();

  constructor(readonly mine: Side, readonly theirs: Side) {}

  /** Opens the relay for a pair, unless it is open. */
  open(pair: Pair): void {
    if (this.#open.has(pair.here)) return;
    // A failed fetch fails the read that asked for it, and the next round opens the relay again.
    const over = relayFetches(pair, this.mine, this.theirs, this.#aborter.signal).catch(() => {});
    this.#open.set(pair.here, over.finally(() => this.#open.delete(pair.here)));
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#aborter.abort();
    await Promise.all(this.#open.values());
  }
}
