/**
 * A volume's database: the index of the tree, and its history.
 *
 * @module
 */
export { ChangeReader, type Named, type Span } from "./history/change_reader.ts";
export { ChunkRows, ChunkRowsWriter } from "./chunk_rows.ts";
export { AbsentRows, type FoundRow, PURGED } from "./absent_rows.ts";
export { ReplicaRows, type StatementRow } from "./copies/replica_rows.ts";
export type { CopySeen } from "./copies/copies_seen.ts";
export {
  type Difference,
  differences,
  sameAttributes,
  sameBytes,
  sameContents,
} from "./history/difference.ts";
export { checkEdge, type EdgeRow } from "./edge_row.ts";
export { IndexReader } from "./index_reader.ts";
export { KEPT, packKept, unpackKept } from "./history/retained_history.ts";
export { type NameTarget, type PastNode, PastReader, type SnapshotRow } from "./history/past_reader.ts";
export { type EdgeFound, IndexWriter } from "./index_writer.ts";
export { checkJournal, Journal, type JournalBounds } from "./documents/journal.ts";
export { RecordTimes } from "./history/record_times.ts";
export { type Extent, StoredDocuments } from "./documents/stored_documents.ts";
export { type TreeEdgeColumns, treeRecords, unpackTreeEdge, unpackTreeNode } from "./documents/tree_rows.ts";
export { SqliteTreeIndex } from "./documents/sqlite_tree_index.ts";
export { type SyncState, syncStateIn } from "./copies/sync_state.ts";
export { databaseStateOf, volumeIdIn } from "./copies/database_state.ts";
export {
  edgeSum,
  isDirectory,
  newNode,
  type NodeRow,
  packNode,
  ROOT_INO,
  sameTime,
  unpackNode,
  xattrSum,
} from "./node_row.ts";
export { columnsOf, packRows, RowsReader, type Value } from "./rows_stream.ts";
export { UntrimmedDocuments } from "./documents/untrimmed_documents.ts";
export { believedSec, mayBeBehind, recordsByAge } from "./copies/wrong_clock.ts";
export { fileContents, metaOf, nodesIn, rowsOf, run, transaction } from "./queries.ts";
export { FORMAT, formatOf, HELD_FORMAT_VARIABLE, openDatabase } from "./schema.ts";
export { statementsOf } from "./statements.ts";
export { lostName, newConflictName, ownAuthor } from "./conflict_name.ts";
export { nodeNames } from "./copies/node_names.ts";
export type { FileUse, HeldFiles } from "./file_use.ts";
export {
  type Companion,
  COMPANION_BYTES_MAX,
  COMPANIONS,
  HEAD_BYTES,
  isHot,
  journalModeOf,
  PAGE_BYTES_MIN,
  splitCompanion,
} from "./sqlite_files.ts";
export { isPartName } from "./part_names.ts";
export { onDemandName } from "./copies/copy_name.ts";
export { SHORTENED, type Shortened, shortenedOf } from "./history/shortened_history.ts";
