import type { Crypto, Ref } from "../dag/mod.ts";
import type { Voter } from "./voters.ts";

export interface Checkpoint {
  readonly height: number;
  /** How often the voters of the era changed before. A chain of certificates cannot leave a change out. */
  readonly term: number;
  /** The member that proposed it. */
  readonly by: string;
  /** It covers these blocks and their past. */
  readonly tips: readonly Ref[];
  /** The hash of the state after them. */
  readonly state: string;
  /** The voters of the next height, if they change. */
  readonly voters?: readonly Voter[] | undefined;
}

const ids = new WeakMap<Checkpoint, string>();

export function checkpointId(checkpoint: Checkpoint, crypto: Crypto): string {
  let known = ids.get(checkpoint);
  if (known !== undefined) return known;
  const { height, term, by, tips, state, voters } = checkpoint;
  let text = `checkpoint ${height} ${term} ${by} ${state} ${tips.length} ${voters?.length}`;
  for (const { key, number, id } of tips) text += ` ${key} ${number} ${id}`;
  for (const { member, key } of voters ?? []) text += ` ${member} ${key}`;
  ids.set(checkpoint, known = crypto.hash(text));
  return known;
}
