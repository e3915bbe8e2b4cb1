/**
 * A node as a member of its mesh: its key, the stored operations, and its connections to the other members. It knows no
 * files: shared volumes and peers' trees attach to it as a `MeshPart`.
 *
 * @module
 */
export { checkInNoMesh, type Founding, foundMesh } from "./founding.ts";
export { FrameStream } from "../network/frame_stream.ts";
export { joinWithoutNode } from "./join_without_node.ts";
export { StoredMembership } from "./stored_membership.ts";
export type { LocalSettings } from "./local_settings.ts";
export type { StreamNeeds } from "./streams/held_streams.ts";
export { versionTrouble } from "./streams/member_streams.ts";
export { MeshFolder } from "./mesh_folder.ts";
export { type MeshConfig, pinOf } from "./mesh_config.ts";
export type { MeshPart } from "./mesh_part.ts";
export { type MeshEvent, RunningMesh } from "./running_mesh.ts";
export { type MeshIdentity, meshIdentityOf, takesNewIdentity } from "./mesh_identity.ts";
