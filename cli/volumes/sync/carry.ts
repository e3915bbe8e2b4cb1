import { FRAME } from "../../../state/volume/mod.ts";
import type { ExchangeEvent, ExchangeRequest } from "../../../state/worker/mod.ts";
import { type End, wordOf } from "../../../faces/client/conflicts/mod.ts";

/** The final report of each copy; undefined for a copy that ended without one. */
export interface Carried {
  readonly own: ExchangeEvent | undefined;
  readonly other: ExchangeEvent | undefined;
}

/**
 * Sends each copy its request, then relays frames between them until both have ended or one fails. `onProgress` receives the
 * local copy's progress. An abort throws the signal's reason; acknowledged changes stay.
 */
export async function carry(
  own: End,
  other: End,
  requests: readonly [Partial<ExchangeRequest>, Partial<ExchangeRequest>],
  signal: AbortSignal,
  onProgress: (event: ExchangeEvent) => void = () => {},
): Promise<Carried> {
  await own.write(wordOf(requests[0]));
  await other.write(wordOf(requests[1]));
  const told: { own?: ExchangeEvent; other?: ExchangeEvent } = {};
  const stopped = new AbortController();
  // A signal for each exchange, because a signal retains its listeners.
  const either = AbortSignal.any([signal, stopped.signal]);

  async function pump(from: End, to: End, who: "own" | "other"): Promise<void> {
    for (;;) {
      const frames = await from.read(either);
      if (frames.length === 0) {
        const last = told[who];
        // Otherwise the other copy would wait forever.
        if (last === undefined || "failed" in last || "progress" in last) stopped.abort();
        return;
      }
      for (const frame of frames) {
        if (frame.kind === FRAME.word) {
          told[who] = JSON.parse(new TextDecoder().decode(frame.payload)) as ExchangeEvent;
          if (who === "own") onProgress(told[who]);
        } else {
          // A copy that has ended accepts no more frames, and has reported why.
          await to.write(frame).catch(() => {});
        }
      }
    }
  }

  await Promise.all([pump(own, other, "own"), pump(other, own, "other")]).catch((thrown) => {
    if (signal.aborted || !stopped.signal.aborted) throw thrown;
  });
  return { own: told.own, other: told.other };
}
