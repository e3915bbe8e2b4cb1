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
  type AttributeGroup,
  type Attributes,
  type AttributesRecord,
  type Author,
  AUTHOR_BYTES,
  authorBytes,
  authorOf,
  BadDocument,
  type Base,
  compareBytes,
  compareStamps,
  conflictName,
  type Content,
  creatorOf,
  DESCRIPTOR_BYTES_MAX,
  directoryOf,
  type DocId,
  type DocumentCore,
  documentOf,
  type Documents,
  type Dot,
  type Facts,
  isName,
  isOnlyIn,
  type Key,
  KEY_BYTES_MAX,
  keyOf,
  type KeyParts,
  type Kind,
  lostName,
  Malformed,
  MemoryDocuments,
  NAME_BYTES_MAX,
  newestIn,
  type NodeId,
  nodeId,
  numberOf,
  Packer,
  packPuts,
  packValue,
  parseAuthor,
  parseDocId,
  parseKey,
  parseNodeId,
  parseVersionId,
  PAYLOAD_BYTES_MAX,
  payloadOf,
  PRINCIPAL_BYTES_MAX,
  type Problem,
  type Put,
  Renaming,
  reroot,
  ROOT,
  type Slot,
  type Stamp,
  TARGET_BYTES_MAX,
  type Time,
  TOUCHED_KEY,
  type TreeDocument,
  Unpacker,
  unpackPuts,
  unpackValue,
  unpackVersion,
  type Version,
  type VersionId,
  versionId,
  XATTR_BYTES_MAX,
} from "../entries/mod.ts";
export { indexTree } from "./index_tree.ts";
export { edgeKeyOf, MemoryIndex } from "./memory_index.ts";
export type { At } from "./writing/node_writer.ts";
export type { Changes } from "./writing/open_batch.ts";
export type { EdgeKey, EdgeRow, NodeRow, RowChanges, TreeIndex } from "./rows.ts";
export { matcher } from "./globs.ts";
export { MERGE_DEFAULT, MergeRules } from "./merge_rules.ts";
export { isMergeable, MERGE_BYTES_MAX, mergeableText } from "./mergeable.ts";
export { type ShownNode, type ShownTree, shownTree } from "./shown_tree.ts";
export type { Merger, MergeRequest } from "./node_state.ts";
export { type Updated, View } from "./view.ts";
export {
  type Batch,
  type Incoming,
  type Received,
  TreeWriter,
  type WriterOptions,
} from "./writing/writer.ts";
