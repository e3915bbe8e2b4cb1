/**
 * A node: its tree, put together from parts, and the clients that it serves.
 *
 * @module
 */
export { type RunningNode, startNode } from "./node.ts";
export { loadMesh } from "./mesh/load_mesh.ts";
export { SERVICE_KEYS } from "./declared.ts";
export { buildTree, type NodeTree } from "./tree.ts";
