import type { RequestContext } from "../../../9p/mod.ts";
import { Session } from "../../../9p/leases/mod.ts";
import { evictOldest } from "../../../lib/evict_oldest.ts";
import { type Clock, isRecent } from "./leases.ts";

/** How long the connection and its leases are kept after a mount's last request. */
export const KEPT_MS = 10 * 60_000;
const SESSIONS_MAX = 64;

/** Whether the request comes from `lux9 mount --allow-stale`, and so takes answers that are up to a second old. */
export function allowsStale(call: RequestContext): call is RequestContext & { readonly session: Session } {
  return call.session instanceof Session && call.session.allowsStale;
}

/** The sessions of `lux9 mount --allow-stale` that have used one remote tree. Its connection does not rest while they need it. */
export class StaleSessions {
  readonly #usedMs = new Map<Session, number>();

  constructor(readonly clock: Clock) {}

  note(call: RequestContext): void {
    if (!allowsStale(call)) return;
    this.#usedMs.delete(call.session);
    evictOldest(this.#usedMs.set(call.session, this.clock.nowMs()), SESSIONS_MAX);
  }

  /** Forgets the sessions that have ended or have paused for too long, and says whether any is left. */
  hasAny(): boolean {
    for (const [session, usedMs] of this.#usedMs) {
      if (session.fids.size === 0 || !isRecent(this.clock, usedMs, KEPT_MS)) this.#usedMs.delete(session);
    }
    return this.#usedMs.size > 0;
  }
}
