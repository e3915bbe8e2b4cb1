/**
 * Shared by all faces on HTTP: callers, paths, bodies, errors, and sending a file.
 *
 * @module
 */
export { withoutBase } from "./base.ts";
export { bodyOf, CLIENT_TIMEOUT_MS, readBody } from "./body.ts";
export { Callers } from "./callers.ts";
export { conditionOf } from "./conditions.ts";
export { errorResponse, HttpError, logFault, statusOf } from "./errors.ts";
export { explained } from "./explained.ts";
export { type Caller, type Face, faceApp, type FaceEnv, type FaceNode, withErrors } from "./face.ts";
export { Gate } from "./gate.ts";
export { mediaType } from "./media_type.ts";
export { checkedPath, literalUrlPath, treePath, urlPath } from "./paths.ts";
export { type PartNote, PartNotes } from "./part_notes.ts";
export { noticePage, plainPage } from "./plain_page.ts";
export { attachment, sendFile } from "./send_file.ts";
export { SESSION_PATH } from "./session.ts";
export type { Site } from "./site.ts";
export { slowJson } from "./slow_json.ts";
