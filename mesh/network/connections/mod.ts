/**
 * Who is there, and streams to them. A node keeps libp2p links with a few neighbours, and learns of all other members from
 * gossiped records. A stream is to a proven key: direct if possible, otherwise relayed.
 *
 * @module
 */
export { degree } from "./presence/degree.ts";
export { isOpen } from "./entrances.ts";
export { Net } from "./net.ts";
export { isPublic, isYggdrasil } from "./own_addresses.ts";
export { Topics } from "./topics.ts";
export type {
  ConnectOptions,
  Gossip,
  Key,
  Kind,
  NetCheck,
  NetOptions,
  NetReport,
  Peer,
  PeerStream,
  Topic,
  Verdict,
} from "./types.ts";
export { tcpAddresses } from "./address_book.ts";
