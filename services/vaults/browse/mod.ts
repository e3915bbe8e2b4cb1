/**
 * The restore points of a vault as a read-only tree, for `lux9 vault mount` and a node's `/restore-points`. The file server runs
 * in the main isolate, and each volume is read in a Worker (docs/design/vaults.md#the-tree-of-points).
 *
 * @module
 */
export type { Folders } from "./browse_nodes.ts";
export { pointTree } from "./point_tree.ts";
export { PointsWorker } from "./points_worker.ts";
export { sealedFiles } from "./sealed_files.ts";
export { isFileName } from "./file_name.ts";
