import type {
  Attributes,
  Author,
  DocId,
  Key,
  NodeId,
  Slot,
  Stored,
  Touch,
  Version,
  VersionId,
} from "../entries/mod.ts";

/**
 * A node in the index. A removed node keeps its row until trimming deletes its last entry, since a concurrent
 * change may revive it.
 */
export interface NodeRow {
  readonly id: NodeId;
  /** Where the node's entries are, packed by `packEntryLocations`. Opaque outside the tree. */
  readonly records: string;
  /** The document that holds the node's attributes and contents; undefined until it has arrived. */
  readonly home: DocId | undefined;
  /**
   * Undefined until they have arrived. The times are the shown ones, which include writes of contents and
   * changes of a directory's names.
   */
  readonly attributes: Attributes | undefined;
  /** A file's winning version, or the result of its text merge. Undefined if the file was never written. */
  readonly content: Version | undefined;
  /** Whether `content` is the result of a text merge. */
  readonly isMerged: boolean;
  /** Contents that must stay stored although they may not be shown: a merge or a revival can need them. */
  readonly kept: readonly Pick<Version, "size" | "descriptor">[];
  readonly xattrs: ReadonlyMap<string, Uint8Array>;
  /** The number of names under which the node is shown. An alias of a directory counts as shown. */
  readonly nlink: number;
  /** For a directory: the number of live edges in its own documents, without those of its aliases. */
  readonly shows: number;
  /**
   * For a directory that is merged into another of the same name: that other one, which never has an alias
   * itself.
   */
  readonly alias: NodeId | undefined;
  /** For a directory: the last change of its names, which gives it its times. */
  readonly touched: (Touch & { readonly doc: DocId; readonly key: Key }) | undefined;
}

/**
 * One place of a node, with whether and where it is shown; or, with a `version`, a conflict file. A node has
 * at most one row for each (slot, version). The rows with `shown` make up the shown tree, and (shown.parent,
 * shown.name) is unique among them. Rows that are unreachable from the root appear in no listing.
 */
export interface EdgeRow {
  readonly node: NodeId;
  readonly slot: Slot;
  /** Set for a conflict file: a losing version of the node's content, shown beside the place. */
  readonly version: Version | undefined;
  /** The directory that the edge itself names, even if that is shown merged into another. */
  readonly parent: NodeId;
  readonly name: string;
  readonly counter: number;
  readonly author: Author;
  readonly directory: boolean;
  /**
   * The edge is a tombstone. The row may still be alive: revived by a directory's entries or by a concurrent
   * write.
   */
  readonly removed: boolean;
  /** A directory whose last move is ignored, since it would close a cycle. */
  readonly displaced: boolean;
  /** The place is in the tree: under a name, merged into another directory, or as a hidden duplicate. */
  readonly alive: boolean;
  readonly shown: { readonly parent: NodeId; readonly name: string } | undefined;
  /** The row is shown under a conflict name. */
  readonly conflict: boolean;
  /**
   * The contents that this file saved over another by a rename. Set only if a concurrent write, which built
   * on those contents, has revived the file.
   */
  readonly saved?: Stored;
}

/** Stores the rows, in SQLite or in memory. Reads are synchronous and see the last `write`. */
export interface TreeIndex {
  node(id: NodeId): NodeRow | undefined;
  /** All rows of a node. */
  edges(node: NodeId): readonly EdgeRow[];
  /** Rows with this `parent` and `name`, with and without a version. */
  named(parent: NodeId, name: string): readonly EdgeRow[];
  /** Rows with this `parent`. */
  inside(parent: NodeId): Iterable<EdgeRow>;
  /** Rows with `conflict` and this `shown.parent`. */
  conflicts(parent: NodeId): readonly EdgeRow[];
  /** Nodes with this `alias`. */
  aliases(node: NodeId): readonly NodeId[];
  /** Nodes of rows with `displaced`. */
  displaced(): readonly NodeId[];
  /**
   * Applies an update's changes atomically. Removals must come first, or names would not be unique in
   * between.
   */
  write(changes: RowChanges): void;
}

/** The result of an update: each changed row once, in its final state. */
export interface RowChanges {
  readonly nodes: readonly NodeRow[];
  /** Nodes of which no entry and no row is left. */
  readonly forgotten: readonly NodeId[];
  readonly edges: readonly EdgeRow[];
  readonly removed: readonly EdgeKey[];
}

/** The primary key of an edge row. */
export interface EdgeKey {
  readonly node: NodeId;
  readonly slot: Slot;
  readonly version: VersionId | undefined;
}
