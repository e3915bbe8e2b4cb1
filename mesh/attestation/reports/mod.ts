/**
 * Attestation: a member answers a nonce with the hashes of its software, and with a quote if it has a TPM. Commands and
 * requirements judge that answer (docs/reference/attestation.md).
 *
 * @module
 */
export { answerChallenge, type AnsweringNode, challenge, evidenceFor } from "./exchange.ts";
export { type Attestation, judge, shortfall } from "./judge.ts";
export type { SignedRelease } from "./signed_release.ts";
export type { Challenge, Evidence, Measurements } from "./report.ts";
export { reportOf } from "./report.ts";
