/**
 * A node in its mesh: who belongs to it, what each exports to the others, and the volumes that they share. Loaded only where
 * the home is in a mesh.
 *
 * @module
 */
export { type Founding, foundMesh, joinWithoutNode } from "../../mesh/membership/mod.ts";
export { NodeMesh } from "./node_mesh.ts";
export type { CopyStatus, MemberStatus, MeshStatus, VolumeStatus } from "./status.ts";
