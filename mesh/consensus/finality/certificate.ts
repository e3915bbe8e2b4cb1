import type { Crypto } from "../dag/mod.ts";
import { type Checkpoint, checkpointId } from "./checkpoint.ts";
import { isSignedVote, type Vote } from "./vote.ts";
import { maySign, quorumOf, type Voter } from "./voters.ts";

/** FINAL for one checkpoint in one round, from a quorum. */
export interface Certificate {
  readonly checkpoint: Checkpoint;
  readonly round: number;
  readonly signatures: readonly (Voter & { readonly signature: string })[];
}

export function certificateOf(finals: readonly Vote[]): Certificate {
  const signatures = finals.map(({ member, key, signature }) => ({ member, key, signature }));
  return { checkpoint: finals[0].checkpoint!, round: finals[0].round, signatures };
}

export function votesOf({ checkpoint, round, signatures }: Certificate, crypto: Crypto): Vote[] {
  const height = checkpoint.height;
  const value = checkpointId(checkpoint, crypto);
  return signatures.map(({ member, key, signature }) => (
    { kind: "FINAL", height, round, checkpoint, value, member, key, signature }
  ));
}

export function isCertificate(
  certificate: Certificate,
  voters: readonly Voter[],
  era: string,
  crypto: Crypto,
): boolean {
  const votes = votesOf(certificate, crypto);
  return new Set(votes.map(({ member }) => member)).size >= quorumOf(voters.length) &&
    votes.every((vote) => maySign(voters, vote) && isSignedVote(vote, era, crypto));
}
