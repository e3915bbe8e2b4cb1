/**
 * Invites a node into a mesh.
 *
 * @module
 */
export { createInvitation, type Inviter, USES_MAX } from "./create_invitation.ts";
export { tieInvitation } from "./tie_invitation.ts";
