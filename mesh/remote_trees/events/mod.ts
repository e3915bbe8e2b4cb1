/**
 * Repeats the change events of mounted remote trees in this node's namespace. A node outside any mesh loads this too,
 * so it imports nothing else of the mesh.
 *
 * @module
 */
export { FollowedChanges } from "./followed_changes.ts";
