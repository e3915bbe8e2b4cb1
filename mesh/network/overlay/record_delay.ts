import type { LinkState, LinkStates } from "./link_states.ts";
import { DEGREE } from "./neighbours.ts";

export interface LinkChange {
  readonly own: string;
  /** With this node's last record. */
  readonly states: LinkStates<LinkState>;
  /** This node's links now. */
  readonly links: ReadonlySet<string>;
  readonly wanted: ReadonlySet<string>;
  /** The number of other members. */
  readonly members: number;
}

/** A member with fewer links than this in the graph depends on each. */
const LINKS_ENOUGH = DEGREE / 2;
const DELAY_BEATS_MAX = 30;

/**
 * For how many beats a node may keep a change of its links to itself. Each record goes over every link of the mesh, and one
 * arrival moves the links of a dozen nodes several times. So changes that do not affect who is there are gathered.
 *
 * A change goes out at once if
 * 1. all members are neighbours, where records are cheap;
 * 2. a wanted link has ended: its member may be dead;
 * 3. either end has few links in the graph: it is coming or going;
 * 4. one end is a public relay and the other is not: the link may be the only way to a member behind a router;
 * 5. the graph does not reach a linked member: the link joins two parts.
 */
export function recordDelayBeats({ own, states, links, wanted, members }: LinkChange): number {
  const last = states.get(own);
  if (!last || members <= DEGREE) return 0;
  const confirmed = (key: string) =>
    states.get(key)?.links.filter((other) => states.get(other)?.links.includes(key)) ?? [];
  const isUrgent = (key: string) =>
    (wanted.has(key) && !links.has(key)) ||
    confirmed(key).filter((other) => other !== own).length < LINKS_ENOUGH ||
    states.get(key)?.isOpenRelay !== last.isOpenRelay;
  const kept = confirmed(own).filter((key) => links.has(key));
  if (kept.length < LINKS_ENOUGH || links.symmetricDifference(new Set(last.links)).keys().some(isUrgent)) {
    return 0;
  }
  return links.isSubsetOf(states.reached(own, kept)) ? Math.min(members / 2, DELAY_BEATS_MAX) : 0;
}
