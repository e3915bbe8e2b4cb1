/** A member that keeps `/agreed` and is there, as this node's network sees it. */
export interface Present {
  readonly key: string;
  /** This node has a connection with it that carries gossip. */
  readonly isNeighbour: boolean;
}

export interface Surroundings {
  readonly own: string;
  /** The other members that keep `/agreed`: all but relays. */
  readonly keepers: readonly string[];
  readonly present: readonly Present[];
  readonly voters: readonly string[];
  /** This node's neighbours in a connected graph of few edges over these members. */
  neighboursAmong(keys: readonly string[]): readonly string[];
}

/** A replica's place among the members. */
export interface Placement {
  readonly keepers: readonly string[];
  readonly present: ReadonlySet<string>;
  /** The members to keep a stream with, beside neighbours. */
  readonly streams: ReadonlyMap<string, "votes" | "blocks">;
  /** The members with which a stream stands in for gossip. */
  readonly bypasses: ReadonlySet<string>;
}

/** For a node that has all members as its peers. */
export const AMONG_ALL: Placement = {
  keepers: [],
  present: new Set(),
  streams: new Map(),
  bypasses: new Set(),
};

/**
 * Chooses a replica's peers. Their number does not grow with the mesh.
 *
 * 1. Voters have a stream with each other.
 * 2. Relays carry nothing of `/agreed`, and could cut a member off. So the keepers form a connected graph of their own. Its
 *    edges that carry no gossip are bypasses.
 */
export function placementOf({ own, keepers, present, voters, neighboursAmong }: Surroundings): Placement {
  const linked = new Set(present.filter(({ isNeighbour }) => isNeighbour).map(({ key }) => key));
  const bypasses = new Set(neighboursAmong(present.map(({ key }) => key)).filter((key) => !linked.has(key)));
  const streams = new Map<string, "votes" | "blocks">([...bypasses].map((key) => [key, "blocks"]));
  if (voters.includes(own)) { for (const key of voters) if (key !== own) streams.set(key, "votes"); }
  return {
    keepers,
    present: new Set(present.map(({ key }) => key)),
    streams,
    bypasses,
  };
}
