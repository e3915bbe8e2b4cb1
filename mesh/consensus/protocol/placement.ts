/** A member that keeps `/agreed` and is there, as this node's network sees it. */
export interface Present {
  readonly key: string;
  /** It runs a release without gossip, and has a stream with every member. */
  readonly isLegacy: boolean;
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
  /** The members to keep a stream with, beside neighbours and nodes without gossip. */
  readonly streams: ReadonlyMap<string, "votes" | "blocks">;
  /** The members with which a stream stands in for gossip. */
  readonly bypasses: ReadonlySet<string>;
  /** The members whose blocks and checkpoints this node publishes. */
  readonly spokenFor: ReadonlySet<string>;
}

/** For a node that has all members as its peers. */
export const AMONG_ALL: Placement = {
  keepers: [],
  present: new Set(),
  streams: new Map(),
  bypasses: new Set(),
  spokenFor: new Set(),
};

/**
 * Chooses a replica's peers. Their number does not grow with the mesh.
 *
 * 1. Voters have a stream with each other.
 * 2. Relays carry nothing of `/agreed`, and could cut a member off. So the keepers form a connected graph of their own. Its
 *    edges that carry no gossip are bypasses.
 * 3. A node without gossip is spoken for by one node: the next in the order of keys.
 */
export function placementOf({ own, keepers, present, voters, neighboursAmong }: Surroundings): Placement {
  const gossiping = present.filter(({ isLegacy }) => !isLegacy).map(({ key }) => key);
  const linked = new Set(present.filter(({ isNeighbour }) => isNeighbour).map(({ key }) => key));
  const bypasses = new Set(neighboursAmong(gossiping).filter((key) => !linked.has(key)));
  const streams = new Map<string, "votes" | "blocks">([...bypasses].map((key) => [key, "blocks"]));
  if (voters.includes(own)) { for (const key of voters) if (key !== own) streams.set(key, "votes"); }
  const speakers = [own, ...gossiping].sort();
  const speakerOf = (key: string) => speakers.find((speaker) => speaker > key) ?? speakers[0];
  const spokenFor = present.filter(({ key, isLegacy }) => isLegacy && speakerOf(key) === own);
  return {
    keepers,
    present: new Set(present.map(({ key }) => key)),
    streams,
    bypasses,
    spokenFor: new Set([own, ...spokenFor.map(({ key }) => key)]),
  };
}
