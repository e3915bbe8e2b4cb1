import { Rate } from "../../../../lib/time/rate.ts";
import { MUTE_MS } from "../messages.ts";

/** The limits for one neighbour on one topic: a rate per second, and a burst. Duplicates count. */
export const MESSAGES = { rate: 200, burst: 2000 };
export const BYTES = { rate: 2 * 1024 * 1024, burst: 16 * 1024 * 1024 };
/**
 * The offences that mute a neighbour. An honest one forwards nothing invalid. It does exceed the limit when several of its own
 * neighbours flood it, but then by no more than their limits together.
 */
export const INVALID = { rate: 0.1, burst: 10 };
const EXCESS = { rate: 10 * MESSAGES.rate, burst: 5 * MESSAGES.burst };

/** The score of one neighbour's gossip, in token buckets. It outlasts connections. Times are in milliseconds. */
export class PeerScore {
  readonly #topics = new Map<string | undefined, { messages: Rate; bytes: Rate }>();
  readonly #invalid = Rate.perSecond(INVALID);
  readonly #excess = Rate.perSecond(EXCESS);
  #mutedUntil = -Infinity;

  isMuted(now: number): boolean {
    return now < this.#mutedUntil;
  }

  /** Says whether a message is within the limits. Each topic has its own, so that a flood of one spares the others. */
  admit(topic: string | undefined, bytes: number, now: number): boolean {
    const limits = this.#topics.getOrInsertComputed(
      topic,
      () => ({ messages: Rate.perSecond(MESSAGES), bytes: Rate.perSecond(BYTES) }),
    );
    if (limits.messages.tryTake(1, now) && limits.bytes.tryTake(bytes, now)) return true;
    // A large message weighs as much as its share of the limit.
    const weight = Math.max(1, bytes * MESSAGES.rate / BYTES.rate);
    if (!this.#excess.tryTake(weight, now)) this.#mutedUntil = now + MUTE_MS;
    return false;
  }

  noteInvalid(now: number): void {
    if (!this.#invalid.tryTake(1, now)) this.#mutedUntil = now + MUTE_MS;
  }
}
