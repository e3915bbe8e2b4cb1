import type { CallMessage } from "../../lib/supervisor/mod.ts";
import type { Principal } from "../../9p/mod.ts";
import type { SignedRecord } from "../record/mod.ts";
import type { FileUse, JournalBounds } from "../store/mod.ts";
import type { LeftFile } from "../operation/mod.ts";
import type { SyncedFolder } from "./folder_file.ts";
import type { Frame } from "./exchange_port.ts";
import type { Question, Reports } from "./reports.ts";
import type { ThinStep, ThinStepResult } from "./thin_jobs.ts";

/** A replica repeats its statement after this many seconds, so that its peers know that it still exists. */
export const STATEMENT_SEC = 24 * 3600;

/** The owner and group of a new volume's root directory. */
export interface Owned {
  readonly uid: Principal;
  readonly gid: Principal;
}

/** Who may change a volume that a mesh shares. Members are named by their keys, 64 hexadecimal digits each. */
export interface Rights {
  /** Whether this replica only receives changes, and writes no records. */
  readonly isReader: boolean;
  /** Maps each replica's public key to its member. */
  readonly members: ReadonlyMap<string, string>;
  /** The name of each member. */
  readonly names?: ReadonlyMap<string, string>;
  /** The members that may change the volume. */
  readonly changers: ReadonlySet<string>;
  /** For members that lost the right to write: the last record of each of their authors that still counts. */
  readonly counts?: ReadonlyMap<string, number>;
}

export interface VolumeWriterOptions {
  /** By default, every admitted replica may write. */
  readonly rights?: Rights;
  readonly owned: Owned;
  /** After this many operations the database is checkpointed and the log is shortened. */
  readonly checkpointOperations: number;
  /** The journal's size limits. */
  readonly journal?: JournalBounds;
  /** Globs of the files that merge as text. */
  readonly merge?: readonly string[];
  /** A replica that is silent for this many days is no longer waited for. The default is COPY_DAYS. */
  readonly copyDays?: number;
  /** The home's key file, whose key new replicas sign with. Without it, each replica gets its own key. */
  readonly keyFile?: string;
  /** The folders from which absent contents may be read. */
  readonly syncedFolders?: readonly SyncedFolder[];
  /** The bound of a replica that is a cache. */
  readonly cacheBytes?: number;
}

/** A round of eviction from such a replica. `offer` and `evict` alternate, and the message `compact` ends it. */
export type EvictionStep =
  | { readonly do: "settle" }
  | {
    readonly do: "count";
    readonly packs: readonly number[];
    readonly pins: readonly string[];
    readonly upTo: number | undefined;
  }
  | { readonly do: "offer"; readonly bytes: number }
  | { readonly do: "evict"; readonly ids: readonly Uint8Array[] };

export interface EvictionResults {
  readonly settle: void;
  readonly count: number;
  readonly offer: { readonly ids: readonly Uint8Array[]; readonly bytes: number };
  readonly evict: number;
}

/** The files whose writes stay in the log because packs had no room, and how many bytes each needs. */
export type Waiting = ReadonlyMap<number, number>;

/** A write whose bytes are damaged in the log. */
export interface LostWrite {
  readonly number: number;
  readonly ino: number;
  readonly reason: string;
}

/**
 * No transaction may end between operations `from` and `to`: other replicas would see only a part of them.
 */
export interface Together {
  readonly from: number;
  readonly to: number;
}

/** Changes from other replicas. */
export interface News {
  /** Records that this replica may lack, in causal order. */
  readonly records: readonly SignedRecord[];
  /** The chunks that their contents need and this replica lacks. */
  readonly chunks: readonly Uint8Array[];
  /** Contents with chunks that no peer could supply. */
  readonly absent?: readonly {
    readonly size: number;
    readonly descriptor: Uint8Array;
    readonly isNeeded: boolean;
  }[];
}

/** How many days history is kept: all of it, then the last record of each hour, then the last of each day. */
export interface Retention {
  readonly everything: number;
  readonly hourly: number;
  readonly daily: number;
  /** Versions are deleted sooner if all history takes more bytes than this. */
  readonly bytesMax?: number;
}

/** The versions that garbage collection treats with more care than `Retention` alone would. */
export interface Protection {
  /**
   * Given if the size limit is a thin volume's default, which spares young last copies: the records whose trees are restore points
   * in a vault, in ascending order.
   */
  readonly backedUp?: readonly number[];
  /** A change to a thin folder waits for room. */
  readonly isRoomNeeded?: boolean;
  readonly keptVersions?: readonly KeptVersion[];
}

/** A version of a file, and a record after which the file had it. */
export interface KeptVersion {
  readonly ino: number;
  readonly version: number;
  readonly seq: number;
}

export const RETENTION: Retention = { everything: 2, hourly: 14, daily: 180 };

/** How many days a silent replica is waited for. Until then the journal keeps the records that it lacks. */
export const COPY_DAYS = 180;

/** The state Worker's methods. The failure of one concerns only its caller. */
export interface StateCalls {
  runThinStep(step: ThinStep): ThinStepResult;
  /** The verified bytes of those chunks that are in packs or in thin folders. */
  readChunks(ids: readonly Uint8Array[]): (Uint8Array | undefined)[];
  report(question: Question): Reports[keyof Reports];
  runEvictionStep(step: EvictionStep): Promise<EvictionResults[keyof EvictionResults]>;
}

/** Messages from the main isolate to the state Worker. */
export type ToWorker =
  /**
   * `isWaking`: the volume is already in use, so files may be open, and their writes stay in the log. `isSuccessor`: the last
   * Worker died while it ran.
   */
  | ({
    readonly kind: "open";
    readonly folder: string;
    readonly isWaking: boolean;
    readonly isSuccessor?: boolean;
  } & VolumeWriterOptions)
  /** The log is open and durable up to `last`. Apply it, and settle all files. */
  | { readonly kind: "recover"; readonly last: number }
  /** The operations up to `last` are durable in the log. */
  | { readonly kind: "logged"; readonly last: number }
  /** Sent before these operations are reported as durable. */
  | ({ readonly kind: "together" } & Together)
  /** The reply to "renew", or to an "applied" with `waits`: the index was renewed. */
  | { readonly kind: "renewed" }
  /** Collect garbage: expired history, unreferenced contents, and the history of the path `purged`. */
  | {
    readonly kind: "collect";
    readonly retention: Retention;
    readonly purged: readonly string[] | undefined;
    readonly protection: Protection;
  }
  /** A call of one of `StateCalls`. */
  | CallMessage
  /** Like `collect`, but it only frees the space that no chunk uses. */
  | { readonly kind: "compact" }
  /** Once everything is applied, checkpoint the database and truncate its WAL. */
  | { readonly kind: "shrink" }
  /** Files of the log were removed: close them. */
  | { readonly kind: "dropped" }
  /** The main isolate no longer reads these packs. */
  | { readonly kind: "forgotten"; readonly packs: readonly number[] }
  /** The rights have changed. */
  | { readonly kind: "rights"; readonly rights: Rights | undefined }
  /** These options have changed. */
  | {
    readonly kind: "settings";
    readonly settings: Pick<VolumeWriterOptions, "merge" | "copyDays" | "cacheBytes" | "syncedFolders">;
  }
  /** Merge these changes, once the main isolate has blocked local ones. */
  | { readonly kind: "receive"; readonly news: News }
  /** A frame of an exchange with another replica. The first frame begins the exchange. */
  | { readonly kind: "exchange"; readonly id: number; readonly frame: Frame }
  /** This many bytes of the Worker's frames were read. */
  | { readonly kind: "exchangeRead"; readonly id: number; readonly bytes: number }
  /** The exchange's transport has closed. */
  | { readonly kind: "exchangeClosed"; readonly id: number }
  /** A client waits for these bytes of an absent content. See `Demand` in state/sync. */
  | {
    readonly kind: "demand";
    readonly id: number;
    readonly descriptor: Uint8Array;
    readonly start: number;
    readonly end: number;
    readonly withLists: boolean;
    /** Read them from the synced folders, and ask no peer. */
    readonly isFromFolders?: boolean;
  }
  /** Like `demand`, for chunks that go on to a vault: they come with the answer, and are not stored. */
  | { readonly kind: "pass"; readonly id: number; readonly ids: readonly Uint8Array[] }
  /** The client no longer waits. */
  | { readonly kind: "undemand"; readonly id: number }
  /** Local changes are blocked, and the log is durable up to `last`. Clients hold `files` open. */
  | {
    readonly kind: "held";
    readonly last: number;
    readonly files: readonly number[];
    readonly uses?: ReadonlyMap<number, FileUse>;
    /** Why other replicas' changes must not be merged now. */
    readonly mergeRefusal?: string | undefined;
  }
  /** Local changes could not be blocked. */
  | { readonly kind: "unheld"; readonly errno: number; readonly message: string }
  /**
   * Exit when idle, leaving the database checkpointed for the main isolate to read. Any later request cancels
   * this.
   */
  | { readonly kind: "rest" }
  /** Apply the logged operations, and exit. */
  | { readonly kind: "close"; readonly last: number };

/** Messages from the state Worker to the main isolate. */
export type FromWorker =
  /**
   * The database is open. It contains the operations up to `applied`, and the log may drop those up to
   * `needless`.
   */
  | {
    readonly kind: "opened";
    readonly needless: number;
    /** The log is opened after this number. */
    readonly replayAfter: number;
    readonly applied: number;
    /** The damage that was repaired. */
    readonly damage: readonly string[];
  }
  | {
    readonly kind: "recovered";
    readonly damage: readonly string[];
    readonly left: readonly LeftFile[];
    readonly waiting: Waiting;
  }
  /**
   * With `waits`, nothing more is applied until the index is renewed. `damage` describes operations that were
   * skipped.
   */
  | {
    readonly kind: "applied";
    readonly needless: number;
    readonly waits: boolean;
    readonly damage: readonly string[];
    readonly lost: readonly LostWrite[];
    /** The first unsettled write, from which on the log is kept, or Infinity. */
    readonly pinned: number;
    readonly waiting: Waiting;
  }
  /** Block local changes: the Worker is about to change the tree itself. */
  | { readonly kind: "holds" }
  /**
   * The Worker is done, and local changes may resume. `changed` lists the files and directories that it
   * changed, all after the record `from`. `mergedFrom` is the last record before the changes of other replicas.
   */
  | {
    readonly kind: "received";
    readonly changed: readonly number[];
    readonly from?: number;
    readonly mergedFrom?: number;
  }
  /** The oldest `receive` is merged. `refused` has the reason for each record that was refused. */
  | { readonly kind: "taken"; readonly refused: readonly string[] }
  | { readonly kind: "untaken"; readonly errno: number; readonly message: string }
  /** A frame of an exchange, for its transport. */
  | { readonly kind: "exchange"; readonly id: number; readonly frame: Frame }
  /** This many bytes of an exchange's frames were processed. */
  | { readonly kind: "exchangeTook"; readonly id: number; readonly bytes: number }
  | { readonly kind: "exchangeEnded"; readonly id: number }
  /**
   * The demanded bytes have arrived, unless `unmet`: no peer is connected ("nobody"), or none has them
   * ("nowhere").
   */
  | {
    readonly kind: "demanded";
    readonly id: number;
    readonly unmet?: "nobody" | "nowhere";
    readonly passed?: readonly (Uint8Array | undefined)[];
  }
  /** Conflict files appeared or disappeared. `of` is the path of the winning file. */
  | {
    readonly kind: "conflicts";
    readonly came: readonly { readonly path: string; readonly of: string }[];
    readonly went: readonly { readonly path: string; readonly of: string }[];
  }
  /** Chunks have left these packs: their space is freed once the packs are forgotten. `isMore`: another round is needed. */
  | {
    readonly kind: "moved";
    readonly packs: readonly number[];
    readonly problems: readonly string[];
    readonly isMore: boolean;
  }
  /** `isFreed`: no unused chunk had to stay in a pack. */
  | { readonly kind: "collected"; readonly isFreed: boolean }
  /** The answer to a call. */
  | CallMessage
  | { readonly kind: "shrunk" }
  /** The Worker waits for `renewed`, although it has applied nothing. */
  | { readonly kind: "renew" }
  /** Damage that a background check found. */
  | { readonly kind: "found"; readonly damage: readonly string[] }
  /** Applying failed, as on a full disk, and will be retried. */
  | { readonly kind: "stuck"; readonly errno: number; readonly message: string }
  | { readonly kind: "failed"; readonly errno: number; readonly message: string }
  /** The Worker has cancelled its idle exit. */
  | { readonly kind: "awake" }
  | { readonly kind: "rested" }
  | { readonly kind: "closed"; readonly needless: number };
