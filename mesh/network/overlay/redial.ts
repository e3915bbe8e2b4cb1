import { backOffMs } from "../../../os/mod.ts";

/** The facts that time the next attempt to reach a member. */
export interface Attempts {
  /** The failed attempts in a row. */
  readonly failures: number;
  /** How long the member has been away, ms. */
  readonly awayMs: number;
  /** Whether the member is to dial first, which makes simultaneous links rare. */
  readonly isSecond: boolean;
  /** Whether the member is reached through a relay meanwhile. */
  readonly isRelayed: boolean;
}

const FIRST_MS = 250;
const LONGEST_MS = 30_000;
/**
 * The wait is at most 1/32 of the time away, or 2 s if that is more. So a member that was away for a minute is back within 5
 * s.
 */
const AWAY_PART = 32;
const SHORTLY_MS = 2000;
const SECOND_MS = 400;
/** With a relayed link, looking for a direct one is less urgent. */
const RELAYED_MS = 1000;

/**
 * The delay before the next attempt, ms. It never gives up: after 16 minutes it tries every 15 to 30 s. `random`, from 0 to
 * 1, keeps nodes that lost the same member from dialling it all at once.
 */
export function redialMs({ failures, awayMs, isSecond, isRelayed }: Attempts, random: number): number {
  if (isRelayed) return backOffMs({ firstMs: RELAYED_MS, lastMs: LONGEST_MS }, Math.max(failures, 1), random);
  if (failures === 0) return isSecond ? SECOND_MS * (1 + random) / 2 : 0;
  const longestMs = Math.min(Math.max(awayMs / AWAY_PART, SHORTLY_MS), LONGEST_MS);
  return backOffMs({ firstMs: FIRST_MS, lastMs: longestMs }, failures, random);
}
