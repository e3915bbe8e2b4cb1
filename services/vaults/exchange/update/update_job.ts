/** What an update of a vault is told, and what it can call. */
import type { CallCounter } from "../../../../lib/async/blocking_calls.ts";
import type { BackupExclusions } from "../../../../lib/backup_exclusions.ts";
import type { StorageMode } from "../../../../lib/contents/mod.ts";
import type { KnownPapers, Memory, Numbers, Readiness, RetentionDays } from "../../head/mod.ts";
import type { LockedStore } from "../../objects/mod.ts";
import type { Replica } from "../conversation.ts";
import type { Pass } from "../uploads.ts";
import type { BackedUpFolder } from "../../../folders/mod.ts";

export interface UpdateJob {
  readonly volume: StorageMode & {
    readonly id: string;
    readonly name: string;
    readonly folder: string;
    /** The key that the replica signs records with. */
    readonly key: string;
    /** Its name in claims. */
    readonly incarnation: string;
    /** Grows when it deletes history. */
    readonly historyDeletions: number;
    /** The number of chunks that it lacks, not counting those on demand. */
    readonly lacking: number;
    /** Changes when a snapshot is made or removed. Empty if there is none. */
    readonly snapshots: string;
    readonly lastPurge: number;
    /** How many records it has of each author. */
    readonly numbers: Numbers;
    /** Its last transaction. */
    readonly seq: number;
    readonly retention: RetentionDays;
  };
  /** This node's folders that send to the volume. */
  readonly folders?: readonly BackedUpFolder[];
  /** Counts the calls on the disks of those folders. */
  readonly folderCalls?: CallCounter;
  /** This node's Ed25519 secrets. All open heads, and the first signs them. */
  readonly secrets: readonly Uint8Array[];
  /** For a shared volume: the members that may read it, and those that may change it. Otherwise the head lists its readers. */
  readonly members?: {
    readonly readers: readonly string[];
    readonly writers: readonly string[];
    /** Also those that have been revoked. */
    readonly guests?: readonly string[];
  };
  /** The store takes nothing from this node, even if it is one of the writers. */
  readonly isReadOnly?: boolean;
  readonly papers?: KnownPapers;
  readonly memory: Memory;
  /** The recipient of the paper key for a vault that is new. With `replacesPaper`, for any vault. */
  readonly paper?: string;
  readonly replacesPaper?: boolean;
  /** Opens a vault that is not sealed for this node yet. */
  readonly paperKey?: string;
  /** If given, all objects are listed, and this many are read. */
  readonly audit?: number;
  /** A local folder for this volume and vault. */
  readonly work: string;
  /** Makes or keeps the replica's claim, under its node's name; or ends it. */
  readonly claim?: { readonly name: string } | "none";
  /** The first digits of a claim to remove. */
  readonly forgets?: string;
  /** Writes a checkpoint that is not due: in any case, or if that can free contents. */
  readonly checkpoints?: "now" | "to free";
  /** This node's name in restore points. */
  readonly node: string;
  readonly readiness: Readiness;
  /** Raises the format although some nodes are not known to read it. */
  readonly upgrades?: boolean;
  /** Turns compression on or off, if the format allows it. Otherwise a new vault compresses, and any other keeps its setting. */
  readonly compresses?: boolean;
  /** Uses a vault of a mesh from outside that mesh. */
  readonly isWithoutMesh?: boolean;
  /** The volume records a backup folder, so it takes no changes from the vault, and other machines must not write there. */
  readonly isSource?: boolean;
  /** The backup folder's exclusions. Without them, the vault keeps those that it has recorded. */
  readonly exclusions?: BackupExclusions;
  /**
   * The user has said that the vault's source is gone. A node that has no folder yet, or has filled it from the volume, still takes
   * that machine's last changes.
   */
  readonly takesOver?: boolean | "before the folder" | "with a filled folder";
  /** Writes the first head of a new vault, and stores no state yet. */
  readonly onlyBegins?: boolean;
  /** Uploads the contents of a first backup until `scanEnds`, and stores no state yet. */
  readonly uploadsEarly?: boolean;
  /** Deletes on purpose. `paper` is the recipient of the paper key that the user has shown. */
  readonly prunes?: {
    readonly paper: string;
    /** Lowers the vault's retention to the volume's. */
    readonly shortens?: boolean;
    readonly points?: readonly string[];
    readonly forgetsDamaged?: boolean;
  };
}

export interface UpdateHost {
  readonly store: LockedStore;
  readonly replica: Replica;
  /** Saves the memory durably. */
  remember(memory: Memory): Promise<void>;
  /** Reports that the vault has lost, changed or withheld something. */
  notice(text: string): Promise<void>;
  readonly pass: Pass;
  /** Resolves when the volume's folders have been scanned. */
  scanEnds(): Promise<void>;
  /** The clock that dates restore points. */
  nowMs(): number;
}
