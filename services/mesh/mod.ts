/**
 * Wires `mesh/` to a node's tree, volumes and policies. Loaded only where the home is in a mesh.
 *
 * @module
 */
export type { Attestation } from "../../mesh/attestation/reports/mod.ts";
export type { MemberStatus, MeshStatus } from "../../mesh/control/mod.ts";
export { foundMesh, joinWithoutNode, pinOf } from "../../mesh/runtime/mod.ts";
export type { VolumeStatus } from "../../mesh/replication/shares/mod.ts";
export type { AllowedNode } from "./grant_lines.ts";
export { NodeMesh } from "./node_mesh.ts";
