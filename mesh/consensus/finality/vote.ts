import type { Crypto, Signer } from "../dag/mod.ts";
import { type Checkpoint, checkpointId } from "./checkpoint.ts";
import type { Voter } from "./voters.ts";

/** A voter's signed message. The leader's VOTE is the proposal. */
export interface Vote extends Voter {
  readonly kind: "VOTE" | "SKIP" | "FINAL";
  readonly height: number;
  readonly round: number;
  /** Absent in SKIP. */
  readonly checkpoint?: Checkpoint | undefined;
  /** The id of the checkpoint; empty in SKIP. */
  readonly value: string;
  readonly signature: string;
}

export function signVote(
  { kind, height, round, checkpoint, member }: Omit<Vote, "key" | "value" | "signature">,
  era: string,
  signer: Signer,
  crypto: Crypto,
): Vote {
  const value = checkpoint ? checkpointId(checkpoint, crypto) : "";
  const vote = { kind, height, round, checkpoint, value, member, key: signer.key, signature: "" };
  vote.signature = signer.sign(textOf(vote, era));
  return vote;
}

export function isSignedVote(vote: Vote, era: string, crypto: Crypto): boolean {
  const { kind, checkpoint, value } = vote;
  const isWhole = kind === "SKIP"
    ? checkpoint === undefined && value === ""
    : checkpoint?.height === vote.height && value === checkpointId(checkpoint, crypto);
  return isWhole && crypto.verify(vote.key, textOf(vote, era), vote.signature);
}

/** Whether no honest key signs both: two checkpoints in one round, or SKIP and FINAL. */
export function isLie(a: Vote, b: Vote): boolean {
  if (a.round !== b.round || a.key !== b.key || a.height !== b.height) return false;
  return a.kind === b.kind ? a.value !== b.value : a.kind !== "VOTE" && b.kind !== "VOTE";
}

function textOf({ kind, height, round, member, value }: Vote, era: string): string {
  return `lux9 ${kind} ${era} ${height} ${round} ${member} ${value}`;
}
