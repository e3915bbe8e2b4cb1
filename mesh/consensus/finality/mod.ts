/**
 * How voters choose one checkpoint for each height: Simplex consensus (docs/design/finality.md). Pure.
 *
 * @module
 */
export { type Certificate, isCertificate, votesOf } from "./certificate.ts";
export { type Checkpoint, checkpointId } from "./checkpoint.ts";
export { type Event, type Height, startHeight, step } from "./step.ts";
export { isLie, isSignedVote, signVote, type Vote } from "./vote.ts";
export { maySign, quorumOf, toleranceOf, type Voter, VOTERS_MAX } from "./voters.ts";
