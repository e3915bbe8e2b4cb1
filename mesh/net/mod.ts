/**
 * Connections between the members of a mesh: each is to a proven key, direct if possible, otherwise relayed.
 *
 * @module
 */
export { degree } from "./degree.ts";
export { isOpen } from "./entrances.ts";
export { type Net, startNet } from "./net.ts";
export { isPublic, isYggdrasil } from "./own_addresses.ts";
export type {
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
