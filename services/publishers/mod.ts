/**
 * Translators across a mesh. Each node has a signed registry of its own, which the nodes that trust it follow.
 *
 * @module
 */
export { MeshTranslators } from "./mesh_translators.ts";
