/**
 * The WebSocket route for automerge-repo clients.
 *
 * @module
 */
export { automerge } from "./route.ts";
