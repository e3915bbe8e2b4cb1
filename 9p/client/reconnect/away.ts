import { backOffMs } from "../../../os/mod.ts";

/** The delay after the first failed attempt to connect. It doubles with each further one. */
const PAUSE_MS_MIN = 100;
const PAUSE_MS_MAX = 10_000;
/** A server that has said farewell is expected back within this time, and is dialled without backing off. */
export const SUCCESSOR_MS = 15_000;
const SUCCESSOR_PAUSE_MS = 50;

/** The state while the server is unreachable. Times are ms by the caller's clock. */
export interface Away {
  readonly sinceMs: number;
  /** When to connect again. */
  readonly nextMs: number;
  /** Attempts that have failed. */
  readonly failures: number;
  readonly reason: string;
  readonly hasSuccessor?: boolean;
}

/** The connection is gone, as of `sinceMs`: connect again at once. */
export function connectionLost(reason: string, sinceMs: number): Away {
  return { sinceMs, nextMs: sinceMs, failures: 0, reason };
}

/** One more attempt has failed. `random`, 0 to 1, spreads the attempts of many that lost the same server. */
export function attemptFailed(away: Away, reason: string, nowMs: number, random: number): Away {
  if (away.hasSuccessor && nowMs < away.sinceMs + SUCCESSOR_MS) {
    return { ...away, nextMs: nowMs + SUCCESSOR_PAUSE_MS };
  }
  const pauseMs = backOffMs({ firstMs: PAUSE_MS_MIN, lastMs: PAUSE_MS_MAX }, away.failures + 1, random);
  return { ...away, reason, failures: away.failures + 1, nextMs: nowMs + pauseMs };
}

/** How long a request that may take `waitMs` from the loss on still waits for the other side, ms. 0: it fails now. */
export function remainingWaitMs({ sinceMs }: Away, nowMs: number, waitMs: number): number {
  return Math.max(0, sinceMs + waitMs - nowMs);
}
