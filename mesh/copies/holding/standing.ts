import { recordsIn } from "../schedule/anti_entropy_schedule.ts";
import type { CopyPeer } from "../met_peers.ts";
import type { Holding } from "../wire/peer_frames.ts";

/** What is known of a connected peer. */
export interface PeerFacts {
  readonly peer: CopyPeer;
  /** Its records, as it said last. */
  readonly has: string | undefined;
  /** Its latest answer, which may be about other records. */
  readonly holding: Holding | undefined;
  /** It runs a version that does not answer. */
  readonly isOutdated: boolean;
  readonly isExchanging: boolean;
  /** Why the last exchange did not come to its end. */
  readonly reason?: string;
  /** When both had the same records last, ms since 1970. */
  readonly equalMs?: number;
}

/** How one peer's copy is, as far as this one knows. */
export interface PeerState extends Omit<PeerFacts, "has" | "isExchanging"> {
  readonly state: "equal" | "differs" | "exchanging" | "failed";
  /** How many records it lacks, at least; negative where this copy lacks some of its own. 0 also where each lacks as many. */
  readonly behind: number;
  readonly hasSameRecords: boolean;
  /** It has the same records, and the contents of all current files. */
  readonly isComplete: boolean;
}

/**
 * Decides which peers are `equal`. Pure. The word promises that this node could be destroyed now without the loss of a current file:
 *
 * 1. The peer has the same records as this copy.
 * 2. Neither side has writes that are in no record yet.
 * 3. A connected peer, this one or another, has said that it has these records and all their current contents.
 */
export function peerStates(own: Holding, peers: readonly PeerFacts[]): PeerState[] {
  const isComplete = ({ has, holding }: PeerFacts) =>
    has === own.has && holding?.has === own.has && holding.hasAll;
  const isSafe = own.unsent.files === 0 && peers.some(isComplete);
  return peers.map((facts) => {
    const { has, isExchanging, ...rest } = facts;
    const hasSameRecords = has === own.has;
    const isEqual = hasSameRecords && isSafe && !facts.holding?.unsent.files;
    return {
      ...{ ...rest, hasSameRecords, isComplete: isComplete(facts) },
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
