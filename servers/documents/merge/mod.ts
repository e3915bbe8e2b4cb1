/**
 * One Automerge document in memory: its JSON, saves, conflicts and versions. Nothing here reads or writes the store.
 *
 * @module
 */
export { ConflictFinder } from "./conflict_finder.ts";
export type { Conflict } from "./conflicts.ts";
export { type Backend, Engine, EngineFailure, type Heads, type SyncState } from "./engine.ts";
export { isId, newId, randomHex, sha256 } from "./ids.ts";
export { commit, isPresent, noteOf } from "./note.ts";
export { type Outline, outlineOf, withoutQueuedChanges } from "./outline.ts";
export { baseOf, editableText, save, withoutOwnKeys } from "./save.ts";
export { takeChecked } from "./take_checked.ts";
export { contentsOf } from "./values.ts";
export { headsAt, versionTimes } from "./versions.ts";
