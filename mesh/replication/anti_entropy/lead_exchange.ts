import type { ExchangeEvent, ExchangeRequest } from "../../../state/worker/mod.ts";
import { isDone } from "./outcome.ts";
import type { ExchangePart, Outcome, PeerConnection } from "./wire/peer_connection.ts";
import type { PeerOpen } from "./wire/peer_frames.ts";

/** The most sessions in one exchange. Replicas that have not converged by then would not with more. */
const STEPS_MAX = 6;

export interface LeadOptions {
  /** The request to the peer, with the current heads, and the command for this node's Worker. */
  next(): { readonly open: PeerOpen; readonly request: Partial<ExchangeRequest> };
  /** When a session counts as stalled. */
  readonly limits: Pick<ExchangePart, "silentMs" | "stallTimeoutMs">;
  /** Whether this replica may take the peer's state. */
  readonly mayRejoin: boolean;
  /** Called after a state transfer in either direction, even a failed one. */
  onRejoined(outcome: Outcome): void;
  /** Called when a session has become idle. */
  onIdle(): void;
  onMessage(): void;
}

/** Runs an exchange as its leader, with the steps that its outcome calls for: another session, or a state transfer. */
export async function leadExchange(
  connection: PeerConnection,
  { next, limits, mayRejoin, onRejoined, onIdle, onMessage }: LeadOptions,
): Promise<Outcome> {
  for (let steps = 1;; steps++) {
    const { open, request } = next();
    const outcome = await connection.exchange(open, { request, onIdle, onMessage, ...limits });
    if (isDone(outcome) || steps >= STEPS_MAX || outcome.peer.failed || connection.isGone) return outcome;
    // Loaded on demand: most exchanges need no next step.
    const { nextStep }: typeof import("../../../state/worker/mod.ts") = await import(
      import.meta.resolve("../../../state/worker/mod.ts")
    );
    const step = nextStep(outcome.own, outcome.peer as unknown as ExchangeEvent);
    if (step === "again") continue;
    if (step === undefined || step === "own rejoins" && !mayRejoin) return outcome;
    const what = step === "own rejoins" ? "rejoin" : "state";
    const rejoined = await connection.exchange({ do: what }, { request: { do: what }, onIdle, onMessage });
    onRejoined(rejoined);
    if (rejoined.own === undefined || "failed" in rejoined.own || rejoined.peer.failed) return rejoined;
  }
}
