import type { SyncedFolder } from "./folder_file.ts";
import type { Principal } from "../../9p/mod.ts";
import type { JournalBounds } from "../store/mod.ts";
import type { Retention, Rights } from "./messages.ts";

/** Bounds on history. RETENTION has the defaults. */
export type Bounds = Partial<Omit<Retention, "bytesMax">> & { readonly bytesMax?: number | null };

export interface VolumeStoreOptions {
  /** Called for problems that do not stop the volume. */
  readonly onTrouble?: (message: string) => void;
  /** Called when a conflict file appears or is resolved. Paths start at the volume's root. */
  readonly onConflict?: (what: "conflict" | "resolved", path: string, of: string) => void;
  /**
   * Called after merging other replicas' changes, with the range of journal records that holds them. `isLocal` marks
   * records of local changes for which the Worker has changed other names, as when conflict files follow a renamed file.
   */
  readonly onReceived?: (
    span: { readonly from: number; readonly to: number; readonly isLocal?: true },
  ) => void;
  /** Asked before each merge of other replicas' changes. If it returns a reason, the merge fails with EBUSY. */
  readonly mergeRefusal?: () => string | undefined;
  /** Lists the folders of this machine that are synced with the volume. Evicted contents are read from them first. */
  readonly findFolders?: () => Promise<readonly SyncedFolder[]> | undefined;
  /**
   * Called when no replica has some contents. It connects one vault after the other, until `attempt` returns true,
   * and returns whether it did. It throws if a vault that may have them cannot be read.
   */
  readonly fromVaults?: (attempt: () => Promise<boolean>) => Promise<boolean>;
  /** The records of this incarnation whose trees are restore points in a vault, in ascending order. */
  readonly backedUpRecords?: (incarnation: string) => readonly number[];
  /** Called when a bounded volume needs `cache.evict`, and resolves after that. */
  readonly onCacheDue?: () => Promise<void>;
  /** The owner and group of a new volume's root directory. */
  readonly owned?: { readonly uid: Principal; readonly gid: Principal };
  readonly retention?: Bounds;
  /** Globs of the files that merge as text; a leading `!` excludes. The default is prose and source code. */
  readonly merge?: readonly string[];
  /** How long an operation waits for others to join its group commit. The default is 50 ms. */
  readonly gatherMs?: number;
  /**
   * After this many operations the database is checkpointed and the log is shortened. The default is 50,000.
   */
  readonly checkpointOperations?: number;
  /** The size of a log segment. The default is 64 MiB. */
  readonly segmentBytes?: number;
  /** A file's writes go to a spool after this many bytes since its last version. The default is 1 MiB. */
  readonly spoolAfterBytes?: number;
  /** A replica that is silent for this many days is no longer waited for. The default is COPY_DAYS. */
  readonly copies?: { readonly days: number };
  /** Who may write. By default, every admitted replica may. */
  readonly rights?: Rights;
  /**
   * The home's key file, created on first use, whose key new replicas sign with. Without it, each replica
   * gets its own key.
   */
  readonly keyFile?: string;
  /** The journal's size limits. The default is 8,192 records and 64 MiB of changes. */
  readonly journal?: JournalBounds;
  /** Changes wait above this many unapplied operations. The default is 50,000, or 200,000 without peers. */
  readonly behindMax?: number;
  /**
   * Idle time in milliseconds before the Worker exits; Infinity means never. The default is 30 s, and five minutes after a
   * change while `isHurried` is set.
   */
  readonly restMs?: number;
  /** How long a read waits for contents from another replica. The default is 30 s. */
  readonly waitMs?: number;
  /** The longest delay before a Worker that keeps failing is started again; 5 s. */
  readonly retryMs?: number;
  /** Called when an idle volume's Worker has exited. */
  readonly onRested?: () => void;
}
