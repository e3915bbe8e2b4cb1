/**
 * Anti-entropy between two replicas of a volume: a symmetric state machine that consumes and produces
 * messages. Pure: the caller supplies the store, the clock and the transport.
 *
 * @module
 */
export { acknowledged } from "./acknowledged.ts";
export { contentsIn } from "./chunks/contents.ts";
export { chunkName, type Demand, Demands, type DemandStore, Peer, type Unmet } from "./chunks/demands.ts";
export { Fetching } from "./chunks/fetching.ts";
export { Serving } from "./chunks/serving.ts";
export { checkAll } from "./record_check.ts";
export {
  type Message,
  MESSAGE_BYTES_MAX,
  packMessage,
  PROTOCOL,
  unpackMessage,
} from "./protocol/messages.ts";
export type { Ending, Summary } from "./outcome.ts";
export type { Refused } from "./protocol/refused.ts";
export { Session, type SessionLimits } from "./session.ts";
export {
  isNewer,
  packStatement,
  sign,
  speakerOf,
  type Statement,
  unpackStatement,
} from "./protocol/statement.ts";
export type { Packed, Page, Piece, Self, Stored, SyncStore } from "./protocol/sync_store.ts";
export type { Head, Numbers } from "./protocol/vector.ts";
