import type { Change, Heads } from "../engine.ts";

/** A stretch of history in which writers worked without seeing each other. */
export interface Fork {
  /** In causal order. */
  readonly changes: readonly Change[];
  /** The version at its end. */
  readonly heads: Heads;
  /** A later change has seen all of it. */
  readonly isJoined: boolean;
}

/**
 * Splits history at its *joints*: the changes that every other change is either before or after. Conflicts arise only between two
 * joints. `changes` are in causal order, and are all that `start`, an earlier joint, had not seen. Undefined if one of them had
 * not seen `start` either, which then is no joint any more.
 */
export function forksOf(
  changes: readonly Change[],
  start?: string,
): { forks: Fork[]; lastJoint?: string } | undefined {
  const places = new Map(changes.map(({ hash }, i) => [hash, i + 1]));
  if (start) places.set(start, 0);
  // From index i on, every change builds on one at place reach[i] or later.
  const reach = new Float64Array(changes.length + 1).fill(Infinity);
  for (let i = changes.length - 1; i >= 0; i--) {
    const newest = changes[i].deps.reduce((most, dep) => Math.max(most, places.get(dep) ?? -1), -1);
    reach[i] = Math.min(newest, reach[i + 1]);
  }
  if (start && reach[0] < 0) return undefined;

  const forks: Fork[] = [];
  const heads = new Set<string>();
  let forked: Change[] = [];
  let lastJoint: string | undefined;
  for (const [i, { hash, deps }] of changes.entries()) {
    const joined = deps.filter((dep) => heads.delete(dep));
    heads.add(hash);
    if (heads.size > 1 || reach[i + 1] <= i) {
      forked.push(changes[i]);
      continue;
    }
    if (forked.length > 0) forks.push({ changes: forked, heads: joined, isJoined: true });
    forked = [];
    lastJoint = hash;
  }
  if (forked.length > 0) forks.push({ changes: forked, heads: [...heads], isJoined: false });
  return { forks, lastJoint };
}
