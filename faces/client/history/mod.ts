/**
 * Lists the past of a file or folder, with the rights of the user who asks.
 *
 * @module
 */
export { differencesOf } from "./differences.ts";
export { type History, historyOf } from "./history.ts";
export { checkReadable, checkSnapshotContents } from "./readable.ts";
export { versionPath, versionsOf } from "./versions.ts";
