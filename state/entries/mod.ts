/**
 * The entries in the replicated tree's documents: a key and a packed, stamped value for each name, attribute
 * and content that a replica wrote. Pure.
 *
 * @module
 */
export {
  type AttributeGroup,
  type Attributes,
  type AttributesRecord,
  type Kind,
  mergeAttributes,
  newAttributes,
  packAttributes,
  PRINCIPAL_BYTES_MAX,
  TARGET_BYTES_MAX,
} from "./attributes.ts";
export { compareTimes, Malformed, Packer, type Time, Unpacker } from "./bytes.ts";
export {
  type Base,
  baseOf,
  basesAfter,
  type Content,
  DESCRIPTOR_BYTES_MAX,
  isSameContent,
  packVersion,
  type Stored,
  unpackVersion,
  type Version,
} from "./content.ts";
export { BadDocument, type DocumentCore, type TreeDocument } from "./document.ts";
export { type Documents, MemoryDocuments } from "./documents.ts";
export { type Dot, packValue, payloadOf, unpackValue } from "./dot.ts";
export { COUNTER_MAX, type Edge, packEdge, type Removed, unpackEdge } from "./edge.ts";
export {
  type Candidate,
  compareCandidates,
  type Facts,
  FactsReader,
  type Problem,
  readFacts,
  touchesOf,
  versionsByRemoval,
} from "./facts.ts";
export {
  type Author,
  AUTHOR_BYTES,
  authorBytes,
  authorOf,
  creatorOf,
  type DocId,
  type NodeId,
  nodeId,
  NUMBER_MAX,
  numberOf,
  parseAuthor,
  parseNodeId,
  ROOT,
} from "./id.ts";
export {
  CHOICE_PART,
  edgeKey,
  type Key,
  keyOf,
  type KeyParts,
  parseKey,
  type Slot,
  TOUCHED_KEY,
} from "./key.ts";
export {
  conflictName,
  conflictNameRange,
  isName,
  lostName,
  movedConflictName,
  NAME_BYTES_MAX,
} from "./name.ts";
export { directoryOf, documentOf, KEYS_MAX, parseDocId, placeFor } from "./placement.ts";
export { KEY_BYTES_MAX, newestIn, packPuts, PAYLOAD_BYTES_MAX, type Put, unpackPuts } from "./puts.ts";
export {
  type EntryLocations,
  isOnlyIn,
  packEntryLocations,
  unpackEntryLocations,
} from "./entry_locations.ts";
export { Renaming } from "./renaming.ts";
export { reroot } from "./reroot.ts";
export {
  packStamp,
  packTouch,
  packXattr,
  type Touch,
  unpackXattr,
  XATTR_BYTES_MAX,
} from "./small_entries.ts";
export {
  compareBytes,
  compareStamps,
  compareText,
  parseVersionId,
  type Stamp,
  type VersionId,
  versionId,
} from "./stamp.ts";
