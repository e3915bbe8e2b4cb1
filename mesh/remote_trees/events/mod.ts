/**
 * Repeats the change events of mounted remote trees in this node's namespace, and watches directories for mounts.
 * A node outside any mesh loads this too, so it imports nothing else of the mesh.
 *
 * @module
 */
export { DirectoryWatches } from "./directory_watches.ts";
export { FollowedChanges } from "./followed_changes.ts";
