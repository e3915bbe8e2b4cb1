/**
 * Copies of a volume that nodes keep equal by themselves, over a stream to each peer.
 *
 * @module
 */
export { AntiEntropy, type AntiEntropyOptions } from "./anti_entropy.ts";
export type { CopyPeer } from "./met_peers.ts";
export type { PeerState } from "./holding/standing.ts";
export type { Amount, Holding } from "./wire/peer_frames.ts";
export type { Unconfirmed } from "./unconfirmed.ts";
export { type AuthorHere, isWordFinal, takenWork, volumeRights, workOf } from "./volume_rights.ts";
export { chooseContents } from "./choose_contents.ts";
export { within } from "./within.ts";
export { firstCopy, type FirstCopyOptions } from "./first_copy/first_copy.ts";
