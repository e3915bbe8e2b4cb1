/**
 * The control plane: libp2p in a supervised Worker, with links to neighbours, circuit relays, multicast DNS and gossip
 * (docs/design/network.md#libp2p). It is mechanism: mesh/network/connections decides whom to dial.
 *
 * @module
 */
export { P2p } from "./worker_handle.ts";
export { GOSSIP_BYTES_MAX, type Link, type P2pOptions, type Topic, type Verdict } from "./types.ts";
