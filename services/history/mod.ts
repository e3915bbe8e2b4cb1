/**
 * Answers `/history.d/query`: the actions in a folder, the versions of removed files, and whether synced folders have what was
 * restored. The file is open to all users and scopes, so each answer checks the caller's rights.
 *
 * @module
 */
export { queryFiles } from "./query.ts";
