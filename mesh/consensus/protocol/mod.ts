/**
 * One node's part in agreeing: it joins DAG, finality and ledger, and says what to write and send. Pure: clock, keys, disk
 * and network belong to its driver, a node or the simulator.
 *
 * @module
 */
export {
  ANNOUNCED_MAX,
  type Announcement,
  type Message,
  parseAnnouncement,
  parseMessage,
} from "./messages.ts";
export { isConditional } from "./outbox.ts";
export { type Placement, placementOf } from "./placement.ts";
export { Replica } from "./replica.ts";
export type { DrawnBlock, Entry, Era, Host, Output } from "./types.ts";
