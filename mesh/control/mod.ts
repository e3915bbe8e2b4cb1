/**
 * The files of `/mesh`: status, metrics, events, and the lines of `/mesh/ctl`.
 *
 * @module
 */
export { runCommand } from "./commands.ts";
export { cancel as cancelInvitation, signerOf } from "./member_commands.ts";
export { ControlLine } from "./control_line.ts";
export { meshFiles } from "./mesh_files.ts";
export { metricsText } from "./metrics.ts";
export { RecentMessages } from "./recent_messages.ts";
export { type MemberStatus, memberStatus, type MeshStatus, meshStatus } from "./status.ts";
