/** Why a stream is wanted. Each includes those before it. */
export const PURPOSE = {
  none: 0,
  /** To tell the peer this replica's heads. */
  compare: 1,
  /** To ask the peer, which is ahead, for an exchange when it has time. */
  pull: 2,
  /** To exchange if the heads differ. */
  exchange: 3,
  /** To exchange even if they are equal: for contents, or for the statements of the replicas. */
  force: 4,
} as const;

export type Purpose = typeof PURPOSE[keyof typeof PURPOSE];

/** After so many failures in a row, a holder counts as a hole. */
export const FAILURES_OF_HOLE = 2;

/** Heads of a peer that are ahead of this replica's. They normally arrive through the tree before `dueMs`. */
export interface Claim {
  readonly has: string;
  /** It came by gossip, so all other holders have it too. */
  readonly isGossip: boolean;
  dueMs: number;
  tries: number;
}

/** The state that `StreamSchedule` keeps of one other holder. It outlasts streams. */
export class Contact {
  /** A `quiet` stream carries heads, questions and fetched contents. An `active` one also runs exchanges. */
  stream: "closed" | "dialling" | "quiet" | "active" = "closed";
  /** The stream is active from the start, and stays open. */
  isHeld = false;
  /** When the stream is closed unless it is used again. */
  closeMs = 0;
  purpose: Purpose = PURPOSE.none;
  /** The next hint announces a change. */
  isWakeDue = false;
  /** No dial before this time. */
  notBeforeMs = 0;

  /** The heads that the peer last sent on a stream, and those that it last gossiped. */
  has: string | undefined;
  gossiped: string | undefined;
  gossipedMs = -Infinity;
  claim: Claim | undefined;
  /** The heads of the last claim that came on a stream. */
  claimed: string | undefined;
  /** The heads of this replica that the peer was last sent. */
  told: string | undefined;
  /** Since when changes have not been sent to it, and when it is told of them. */
  untoldSinceMs = Infinity;
  untoldMs = Infinity;
  /** The next periodic comparison, and the next exchange of statements. */
  checkMs = 0;
  statementMs: number | undefined;
  /** When an exchange with it last carried the statements of all replicas. */
  relayedMs = -Infinity;

  /** Dials that have failed in a row. */
  failures = 0;
  /** Exchanges in a row that were cut, failed or changed nothing. */
  setbacks = 0;
  isOnDemand = false;
  /** It was a hole when the ties were last chosen. */
  wasHole = false;
  /** Until then the peer wants every change of this replica at once. */
  followsUntilMs = -Infinity;
  /** This replica has asked the peer for the same. */
  isFollowed = false;

  constructor(readonly key: string) {}

  get isFailing(): boolean {
    return Math.max(this.failures, this.setbacks) >= FAILURES_OF_HOLE;
  }

  get isOpen(): boolean {
    return this.stream === "quiet" || this.stream === "active";
  }

  intend(purpose: Purpose): void {
    if (purpose > this.purpose) this.purpose = purpose;
  }

  /** The peer has been sent these heads. */
  wasTold(has: string): void {
    this.told = has;
    this.untoldSinceMs = this.untoldMs = Infinity;
  }
}
