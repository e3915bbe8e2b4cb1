/**
 * The sync server for automerge-repo clients.
 *
 * @module
 */
export { Session } from "./session.ts";
export { SyncServer } from "./sync_server.ts";
