/** Bytes of stored contents. Each chunk counts once: as current, or else for snapshots, or else as history. */
export interface Usage {
  /** Only in a thin volume: the contents that it reads from its folders. They are in no other figure. */
  inFolders?: number;
  current: number;
  snapshots: number;
  history: number;
}

/** The disk space that a path of a volume takes. */
export interface UsageReport extends Usage {
  /** The names in it, removed ones too, largest first. */
  readonly entries:
    readonly (Usage & { readonly name: string; readonly isFolder: boolean; readonly isRemoved: boolean })[];
  /** The contents that are not on this node, if there are any. They are in no other figure. */
  readonly absent?: Usage;
  /** How many more names it has than `entries` may hold. They are in the totals. */
  readonly more: number;
  /**
   * Only for a whole volume: merge bases and contents of removed files, which other replicas may still need.
   */
  readonly forCopies?: number;
}

/** The preview of a purge: the data that it deletes, and the data that it leaves. */
export interface PurgeReport {
  /** False if neither the tree nor its history has the path. */
  readonly isKnown: boolean;
  /** The disk has no room to apply the latest changes: a purge may delete more than this says. */
  readonly isBehind?: boolean;
  readonly versions: number;
  /** Bytes of those versions that nothing else uses. */
  readonly bytes: number;
  /** Further such bytes, which are not on this node. */
  readonly absentBytes?: number;
  /** Bytes of those versions that stay, because current files, snapshots or the history of other paths have them too. */
  readonly sharedBytes: number;
  /** Bytes of those versions that stay, because they are the bases of text merges. */
  readonly mergeBytes: number;
  /** Files that are at the path now, and removed ones that a program still has open. */
  readonly currentFiles: number;
  readonly openFiles: number;
  /** Snapshots that have files at the path. */
  readonly snapshots: readonly string[];
  /** Old versions in thin folders that the volume does not know, and the machine's paths of the first ones. */
  readonly strayVersions?: { readonly count: number; readonly paths: readonly string[] };
}

/** The snapshots that lack the contents of some files. `paths` has the first of those, from the volume's root. */
export interface SnapshotsReport {
  readonly incomplete: readonly { readonly name: string; readonly files: number; readonly paths: string[] }[];
}

/** The deleted files whose contents a volume still has. */
export interface DeletedReport {
  /** From the volume's root, without a leading slash. */
  readonly paths: readonly string[];
  readonly hasMore: boolean;
  /** The index lacks the latest changes, as on a full disk. */
  readonly isBehind?: boolean;
}

/** A query from the main isolate to the Worker. `path` lists the names from the root on. */
export interface Question {
  readonly about: keyof Reports;
  readonly path: readonly string[];
}

export interface Reports {
  readonly usage: UsageReport;
  readonly purge: PurgeReport;
  readonly snapshots: SnapshotsReport;
  readonly deleted: DeletedReport;
}
