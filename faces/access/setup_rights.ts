import type { Token } from "./tokens.ts";

/** How long after `lux9 open` its sign-in may set up the node. */
export const SETUP_MINUTES = 15;
const SETUP_MS = SETUP_MINUTES * 60_000;

/** The wall clock can be set back, and the monotonic one stops while the machine sleeps. So both are read. */
type Clocks = readonly [wallMs: number, monotonicMs: number];

/**
 * The sign-ins that may choose paths of this machine. The right is in no token's file, since an owner's token can mount
 * the home and write such files. It is kept in memory under the hash of a secret, so a forged file cannot claim it.
 */
export class SetupRights {
  readonly #tickets = new Map<string, Clocks>();
  readonly #sessions = new Map<string, Clocks>();

  constructor(readonly now: () => Clocks = () => [Date.now(), performance.now()]) {}

  /** Starts the time of a ticket that `lux9 open` has just made. */
  grant(ticketHash: string): void {
    for (const granted of [this.#tickets, this.#sessions]) {
      for (const [hash, since] of granted) if (this.#leftSince(since) === 0) granted.delete(hash);
    }
    this.#tickets.getOrInsert(ticketHash, this.now());
  }

  /** Moves a ticket's right, if it has one, to the session for which it was traded. */
  redeem(ticket: Pick<Token, "hash">, session: Pick<Token, "hash"> | undefined): void {
    const since = this.#tickets.get(ticket.hash);
    this.#tickets.delete(ticket.hash);
    if (since && session) this.#sessions.set(session.hash, since);
  }

  /** 0 for a token without the right. */
  leftMs({ hash }: Pick<Token, "hash">): number {
    const since = this.#sessions.get(hash);
    const leftMs = since ? this.#leftSince(since) : 0;
    if (leftMs === 0) this.#sessions.delete(hash);
    return leftMs;
  }

  #leftSince([wallMs, monotonicMs]: Clocks): number {
    const [wallNowMs, monotonicNowMs] = this.now();
    return Math.max(0, SETUP_MS - Math.max(wallNowMs - wallMs, monotonicNowMs - monotonicMs));
  }
}
