/**
 * `/agreed` on a node: a replica with a disk, peers and files. Loaded when the node or its mesh first uses it.
 *
 * @module
 */
export type { DrawnBlock } from "../protocol/mod.ts";
export type { AgreedConflict } from "./conflicts.ts";
export type { Handover, Held, Waited } from "./handover.ts";
export type { LeaseStatus } from "./leases.ts";
export { NodeAgreed } from "./node_agreed.ts";
export type { Answers, Deed, Request } from "./rpc.ts";
export type { VotersStatus } from "./voters.ts";
