/**
 * The trees of other nodes, mounted at `/n/NODE`, and the leases by which those nodes cache this one's tree.
 *
 * @module
 */
export { MountedPeers } from "./mounted_peers.ts";
export type { PeerHost } from "./peer_trees.ts";
