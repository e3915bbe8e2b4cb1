/**
 * One Automerge document in memory: its JSON, saves, conflicts and versions. Nothing here reads or writes the store.
 *
 * @module
 */
export { type Conflict, CONFLICTS_LISTED_MAX } from "./conflicts.ts";
export type { Doubt } from "./doubts.ts";
export { type Backend, type Change, Engine, EngineFailure, type Heads, type SyncState } from "./engine.ts";
export { ConflictFinder } from "./forks/conflict_finder.ts";
export { unmixedContents } from "./forks/mixed_texts.ts";
export { TextMender } from "./forks/text_mender.ts";
export { isId, newId, randomHex, sha256 } from "./ids.ts";
export { commit, isPresent, noteOf } from "./note.ts";
export { type Outline, outlineOf, withoutQueuedChanges } from "./outline.ts";
export { baseOf, editableText, restore, save, typedCopy, wasReadAs, withoutOwnKeys } from "./save.ts";
export { withHeads } from "./sync_heads.ts";
export { takeChecked } from "./take_checked.ts";
export { contentsOf } from "./values.ts";
export { headsAt, versionTimes } from "./versions.ts";
