/**
 * Connections between the members of a mesh: each is to a proven key, direct if possible, otherwise relayed.
 *
 * @module
 */
export { isOpen } from "./entrances.ts";
export { type Net, startNet } from "./net.ts";
export type { Key, Kind, NetCheck, NetOptions, NetReport, Peer, PeerStream } from "./types.ts";
