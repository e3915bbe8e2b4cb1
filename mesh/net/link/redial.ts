import { backOffMs } from "../../../os/mod.ts";

/** What the next attempt to reach a member depends on. */
export interface Attempts {
  /** How many have failed in a row. */
  readonly failures: number;
  /** How long the member has been away, ms. */
  readonly awayMs: number;
  /** Whether the other one is to dial first, so that two connections at once are rare. */
  readonly isSecond: boolean;
  /** Whether the member is reached through another one meanwhile. */
  readonly isRelayed: boolean;
}

const FIRST_MS = 250;
const LONGEST_MS = 30_000;
/** Whoever was away for a minute is back within 5 s: the wait is at most that part of the time it has been away, or 2 s. */
const AWAY_PART = 32;
const SHORTLY_MS = 2000;
const SECOND_MS = 400;
/** Who has a detour is in no such hurry. */
const RELAYED_MS = 1000;

/**
 * How long to wait before the next attempt, ms. It never gives up: after 16 minutes it tries every 15 to 30 s. `random` is
 * from 0 to 1, so that those who lost the same member do not all come back to it at once.
 */
export function redialMs({ failures, awayMs, isSecond, isRelayed }: Attempts, random: number): number {
  if (isRelayed) return backOffMs({ firstMs: RELAYED_MS, lastMs: LONGEST_MS }, Math.max(failures, 1), random);
  if (failures === 0) return isSecond ? SECOND_MS * (1 + random) / 2 : 0;
  const longestMs = Math.min(Math.max(awayMs / AWAY_PART, SHORTLY_MS), LONGEST_MS);
  return backOffMs({ firstMs: FIRST_MS, lastMs: longestMs }, failures, random);
}
