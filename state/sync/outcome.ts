import type { Author } from "../tree/mod.ts";
import type { RefuseCode } from "./protocol/messages.ts";
import type { Refused } from "./protocol/refused.ts";

/** This replica, the peer, or a third one. */
export type Whose = "mine" | "theirs" | "other";

/** How a session ended. Applied records always stay, and the next session resumes from them. */
export type Ending =
  /** Both sides have the same records, except those that `summary` lists as refused. */
  | { readonly kind: "done" }
  /** The messages stopped coming. */
  | { readonly kind: "cut" }
  /**
   * Two replicas wrote as one author, after a home was copied or a backup restored. Their chains differ from
   * record `number` on or, unless `isExact`, from an earlier one. `isProven` says that a second signed record
   * with that number was seen; otherwise the fork is only the peer's claim. `lower` says which chain has the
   * lower hash there. Both sides compute the same, so replicas that received different branches of a third
   * one agree on which branch stays.
   */
  | {
    readonly kind: "fork";
    readonly author: Author;
    readonly whose: Whose;
    readonly number: number;
    readonly isExact: boolean;
    readonly isProven: boolean;
    readonly lower: "mine" | "theirs" | undefined;
  }
  /**
   * A replica was restored from a backup: the other side has its signed record `number`, which it lacks
   * itself.
   */
  | { readonly kind: "older"; readonly whose: Whose; readonly number: number }
  /**
   * The replica `whose` lacks a record that the other has pruned, and must rejoin. For `mine`, this is the
   * peer's claim.
   */
  | { readonly kind: "gone"; readonly whose: Whose; readonly author: Author; readonly number: number }
  /** The session cannot continue. `by` is the side that refused. */
  | {
    readonly kind: "refused";
    readonly by: "us" | "them";
    readonly code: Exclude<RefuseCode, "record" | "later" | "fork" | "older" | "gone">;
    readonly reason: string;
    /** The exception from this replica's own storage. */
    readonly thrown?: unknown;
  };

/** Counters for one direction. */
export interface Moved {
  records: number;
  /** The packed size of the records. */
  recordBytes: number;
  chunks: number;
  chunkBytes: number;
  messages: number;
  /** The size of all messages. */
  bytes: number;
}

export interface Summary {
  readonly sent: Readonly<Moved>;
  readonly received: Readonly<Moved>;
  /** How many records each side lacked at the start. */
  readonly toSend: number;
  readonly toReceive: number;
  /** Records that this replica refused. */
  readonly refused: readonly Refused[];
  /** Records that the peer refused. */
  readonly refusedByPeer: readonly Refused[];
  /** Incomplete contents and damaged local chunks that the peer could not supply. */
  readonly absent: number;
  /** Contents left to be fetched on demand. */
  readonly putOff: number;
}

export function zeroCounters(): Moved {
  return { records: 0, recordBytes: 0, chunks: 0, chunkBytes: 0, messages: 0, bytes: 0 };
}
