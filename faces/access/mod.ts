/**
 * Who may come in by HTTP: tokens, their scopes, sign-ins, and share links. Commands use it without a node.
 *
 * @module
 */
export { type Dependent, Devices } from "./devices.ts";
export { cancelRevokedInvitations, recordInvitation } from "./invitation_records.ts";
export { endSession, renewSession, startSession } from "./sessions.ts";
export { formatScope, parseScope } from "./scope.ts";
export { hasItsTarget } from "./folder_mark.ts";
export { addressOf, markMissing, ShareLinks, tokenOfLink } from "./share_links.ts";
export { type Grant, isLive, type LinkedDocuments, type Token, TOKEN_TEXT, Tokens } from "./tokens.ts";
export { SETUP_MINUTES, SetupRights } from "./setup_rights.ts";
