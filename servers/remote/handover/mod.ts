/**
 * Holds the requests of a remote, and moves its clients to another process: the middle of a swap. Imports do not load it.
 *
 * @module
 */
export { type FidPair, Handover } from "./handover.ts";
