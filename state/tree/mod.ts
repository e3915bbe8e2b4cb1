/**
 * The replicated tree, a CRDT. Documents hold the names, attributes and contents of files. Replicas change
 * them concurrently, and replicas with the same records show the same tree. Pure: no clock, randomness, disk
 * or network.
 *
 * The merge rules are in `node_state.ts` (contents and removals), `name_conflicts.ts`, `cycles.ts` and
 * `writing/save_writer.ts`. In their examples, replicas A and B start from the same tree, act concurrently
 * and then exchange records. B wins ties.
 *
 * @module
 */
export {
  type Attributes,
  type Author,
  AUTHOR_BYTES,
  authorBytes,
  authorOf,
  BadDocument,
  compareBytes,
  compareStamps,
  conflictName,
  conflictNameRange,
  type Content,
  creatorOf,
  directoryOf,
  type DocId,
  type DocumentCore,
  documentOf,
  type Documents,
  type Dot,
  type Facts,
  isOnlyIn,
  type Key,
  keyOf,
  type Kind,
  lostName,
  Malformed,
  MemoryDocuments,
  newestIn,
  type NodeId,
  nodeId,
  Packer,
  packPuts,
  packValue,
  parseDocId,
  parseKey,
  parseNodeId,
  parseVersionId,
  type Put,
  Renaming,
  reroot,
  ROOT,
  type Slot,
  type TreeDocument,
  Unpacker,
  unpackPuts,
  unpackValue,
  unpackVersion,
  type Version,
  type VersionId,
  versionId,
} from "../entries/mod.ts";
export { indexTree } from "./index_tree.ts";
export { MemoryIndex } from "./memory_index.ts";
export type { At } from "./writing/node_writer.ts";
export type { Changes } from "./writing/open_batch.ts";
export type { EdgeRow, NodeRow, RowChanges, TreeIndex } from "./rows.ts";
export { matcher } from "./globs.ts";
export { MergeRules } from "./merge_rules.ts";
export { isMergeable, MERGE_BYTES_MAX, mergeableText } from "./mergeable.ts";
export { type ShownNode, shownTree } from "./shown_tree.ts";
export type { Merger, MergeRequest } from "./node_state.ts";
export { type Updated, View } from "./view.ts";
export { type Incoming, TreeWriter } from "./writing/writer.ts";
export type { Choice } from "./writing/overruled_choices.ts";
