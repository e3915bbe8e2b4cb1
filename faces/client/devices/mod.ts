/**
 * Revokes the access of a browser or a program, with all that it has made.
 *
 * @module
 */
export { openInvitationIds, revokeDevices } from "./revoke_devices.ts";
