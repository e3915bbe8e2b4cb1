/**
 * Shared volumes with nodes of the release without libp2p, which are in no overlay.
 *
 * @module
 */
export { HeldCopies } from "./held_copies.ts";
