/**
 * The tree for AI agents, by the Model Context Protocol. A journal lists what each session changed, and keeps what undo needs.
 * The transports http.ts and stdio.ts are entered directly, since their SDK is slow to load.
 *
 * @module
 */
export { Journal, newSession, type Session } from "./journal.ts";
export { changedPaths, previewUndo, undo } from "./undo.ts";
