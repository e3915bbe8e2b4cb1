import { recordsIn } from "../schedule/anti_entropy_schedule.ts";
import type { PeerIdentity } from "../connected_peers.ts";
import type { Holding } from "../wire/peer_frames.ts";

/** The facts about a connected peer. */
export interface PeerFacts {
  readonly peer: PeerIdentity;
  /** Its last known heads. */
  readonly has: string | undefined;
  /** Its latest answer, which may be for other heads. */
  readonly holding: Holding | undefined;
  readonly isExchanging: boolean;
  /** The running exchange has carried no message for longer than a command waits. */
  readonly isSilent?: boolean;
  /** Why the last exchange did not finish, or why the peer keeps refusing records. */
  readonly reason?: string;
  /** When both last had equal heads, ms since 1970. */
  readonly equalMs?: number;
}

/** The state of a peer's replica, as far as this node knows. */
export interface PeerState extends Omit<PeerFacts, "has" | "isExchanging"> {
  readonly state: "equal" | "differs" | "exchanging" | "failed";
  /** This replica's number of records minus the peer's. Concurrent changes can make it 0 although the two differ. */
  readonly behind: number;
  readonly hasSameRecords: boolean;
  /** It has the same records, and the contents of all current files. */
  readonly isComplete: boolean;
}

/**
 * Decides which peers are `equal`. Pure. `equal` promises that this node could be destroyed now without losing a current
 * file:
 *
 * 1. The peer has the same records as this replica.
 * 2. Neither side has writes that are in no record yet.
 * 3. A connected peer, this one or another, has said that it has these records and all their current contents.
 * 4. Neither side has a synced folder with a gap. So the peer must have answered.
 */
export function peerStates(own: Holding, peers: readonly PeerFacts[]): PeerState[] {
  const isComplete = ({ has, holding }: PeerFacts) =>
    has === own.has && holding?.has === own.has && holding.hasAll;
  const isSafe = own.unsent.files === 0 && peers.some(isComplete);
  return peers.map((facts) => {
    const { has, isExchanging, ...rest } = facts;
    const hasSameRecords = has === own.has;
    const hasGap = !facts.holding ||
      [own, facts.holding].some((side) => side?.folders?.gaps.length);
    const isEqual = hasSameRecords && isSafe && !hasGap && !facts.holding?.unsent.files;
    return {
      ...rest,
      hasSameRecords,
      isComplete: isComplete(facts),
      behind: has === undefined ? 0 : recordsIn(own.has) - recordsIn(has),
      state: isExchanging
        ? "exchanging"
        : isEqual
        ? "equal"
        : facts.reason !== undefined
        ? "failed"
        : "differs",
    };
  });
}
