/**
 * A node as a member of its mesh: its key, what the members have agreed on, and whom it reaches. It knows nothing of files; those come in as parts
 * (`MeshPart`).
 *
 * @module
 */
export { checkInNoMesh, type Founding, foundMesh } from "./founding.ts";
export { joinWithoutNode } from "./join_without_node.ts";
export { KeptMembership } from "./kept_membership.ts";
export type { LocalSettings } from "./local_settings.ts";
export { versionTrouble } from "./member_talks.ts";
export { MeshFolder } from "./mesh_folder.ts";
export { pause, Redial } from "./redial.ts";
export { type MeshConfig, type MeshEvent, type MeshPart, RunningMesh } from "./running_mesh.ts";
