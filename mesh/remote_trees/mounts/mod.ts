/**
 * The trees of other nodes: mounted at `/n/NODE`, with their change events repeated here.
 *
 * @module
 */
export { FollowedChanges } from "./followed_changes.ts";
export { MountedPeers } from "./mounted_peers.ts";
export type { PeerHost } from "./peer_trees.ts";
