/**
 * The tree for AI agents, by the Model Context Protocol. A journal lists what each session changed, and keeps what undo needs.
 *
 * @module
 */
export { mcp } from "./http.ts";
export { Journal, newSession, type Session } from "./journal.ts";
export { serveStdio } from "./stdio.ts";
export { changedPaths, previewUndo, undo } from "./undo.ts";
