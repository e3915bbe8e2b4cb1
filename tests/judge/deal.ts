import { Random } from "./random.ts";

/** The background activity during an event: none, or a log that grows in each folder. */
export const ACTIVITIES = ["quiet", "log"] as const;
export type Activity = typeof ACTIVITIES[number];

export interface Round {
  readonly event: string;
  readonly activity: Activity;
}

/**
 * Chooses the rounds of a seed. The pairs of an event and an activity lie in one fixed order, and each seed takes the next
 * ones, so a run of consecutive seeds is sure to have them all. One round is left to chance, so that any two pairs can meet.
 */
export function deal(
  seed: number,
  count: number,
  events: readonly string[],
  activities: readonly Activity[],
): Round[] {
  const pairs = events.flatMap((event) => activities.map((activity) => ({ event, activity })));
  const order = Array.from(pairs, new Random(0).deck(pairs));
  const dealt = Math.max(1, count - 1);
  const rounds = Array.from(
    { length: dealt },
    (_, i) => order[(seed % order.length * dealt + i) % order.length],
  );
  const random = new Random(seed);
  if (dealt < count) {
    const others = pairs.filter((pair) => !rounds.includes(pair));
    rounds.push(random.pick(others.length > 0 ? others : pairs));
  }
  return Array.from(rounds, random.deck(rounds));
}
