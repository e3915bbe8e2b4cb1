import type { Told, Wish } from "../../state/worker/mod.ts";
import { isDone } from "./outcome.ts";
import type { Outcome, Part, PeerConnection } from "./wire/peer_connection.ts";
import type { PeerOpen } from "./wire/peer_frames.ts";

/** What two copies do one after the other until they are one; more leads nowhere. */
const STEPS_MAX = 6;

export interface LeadOptions {
  /** What the peer is to know, as of now, and what is wanted here. */
  next(): { readonly open: PeerOpen; readonly wish: Partial<Wish> };
  /** When a session counts as stalled. */
  readonly limits: Pick<Part, "silentMs" | "patienceMs">;
  /** Whether this copy may take the peer's state. */
  readonly mayRejoin: boolean;
  /** One of both took the other one's state, or tried to. */
  onRejoined(outcome: Outcome): void;
  /** Nothing has moved for a while. */
  onStill(): void;
}

/** Exchanges with a peer, and goes on with what that leads to where two copies cannot go on as they are: another session, or one of them takes the state of the other. */
export async function leadExchange(
  copy: PeerConnection,
  { next, limits, mayRejoin, onRejoined, onStill }: LeadOptions,
): Promise<Outcome> {
  for (let steps = 1;; steps++) {
    const { open, wish } = next();
    const outcome = await copy.exchange(open, { wish, onStill, ...limits });
    if (isDone(outcome) || steps >= STEPS_MAX || outcome.peer.failed || copy.isGone) return outcome;
    // Most exchanges do without all that comes with it.
    const { nextStep }: typeof import("../../state/worker/mod.ts") = await import(
      import.meta.resolve("../../state/worker/mod.ts")
    );
    const step = nextStep(outcome.own, outcome.peer as unknown as Told);
    if (step === "again") continue;
    if (step === undefined || step === "own rejoins" && !mayRejoin) return outcome;
    const what = step === "own rejoins" ? "rejoin" : "state";
    const rejoined = await copy.exchange({ do: what }, { wish: { do: what }, onStill });
    onRejoined(rejoined);
    if (rejoined.own === undefined || "failed" in rejoined.own || rejoined.peer.failed) return rejoined;
  }
}
