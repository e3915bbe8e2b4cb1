import type { Shortened } from "../../state/store/mod.ts";
import type { VersionDifference } from "../../faces/client/modules/mod.ts";
import type { Scope } from "../../9p/mod.ts";
import type { ErrorKind } from "../../os/mod.ts";
import type { Gap, UnfinishedFile } from "../../lib/stages/mod.ts";
import type { DamageNote } from "../../state/guard/mod.ts";
import type { CacheStatus } from "../../state/volume/mod.ts";

/** `/health.json`: the facts that the checks need. Reading it creates no volume and dials no node. */
export interface Health {
  readonly home: string;
  readonly disk: DiskHealth;
  readonly volumes: readonly VolumeHealth[];
  /** The servers that have crashed, and were not stopped since. */
  readonly crashes: readonly Crashes[];
  readonly certificates: readonly CertificateHealth[];
  readonly metadata?: readonly MetadataHealth[];
  readonly mesh?: MeshHealth;
  /** The installed translators of which other members have another version. */
  readonly translators?: readonly VersionDifference[];
  /** The live tokens that have scopes. */
  readonly tokens: readonly TokenHealth[];
  /** When the membership or a token last showed that the home had gone back in time. */
  readonly rolledBackMs?: number;
  readonly hasUnappliedEdits: boolean;
  /** The computed files that were read without their notes, newest first. */
  readonly unseenNotes?: readonly {
    readonly path: string;
    readonly notes: readonly string[];
    readonly readMs: number;
  }[];
  /** The stored files and folders that are known to hide the output of a recipe. */
  readonly hiddenOutputs?: readonly string[];
  /** When `lux9.yaml`, a quota, a policy or a token last changed; 0 if there are none. */
  readonly rulesChangedMs: number;
}

export interface DiskHealth {
  /** Where the file system of the home is mounted. */
  readonly mount: string;
  readonly bytes: number;
  /** Without the reserve that volumes keep. */
  readonly freeBytes: number;
  /** 0 unless the loss is steady. */
  readonly lossBytesPerDay: number;
  /** How long the node has watched the disk. */
  readonly watchedMs: number;
}

export interface VolumeHealth {
  readonly name: string;
  readonly at: readonly string[];
  /** Of files and directories. */
  readonly names: number;
  readonly contentBytes: number;
  /** The contents that are only in thin folders. */
  readonly folderBytes?: number;
  /** The thin folders that it reads from although they are no longer synced, with their paths in the tree. */
  readonly detachedFolders?: readonly { readonly folder: string; readonly path?: string }[];
  /** The removed folder that it was made for, if it has no folder or vault now. `isSpare`: it is unchanged, and the folder is still there. */
  readonly leftBy?: { readonly folder: string; readonly isSpare: boolean };
  /** Only with a bound or a pin. `vault` takes the contents that leave. */
  readonly cache?: CacheStatus & { readonly vault?: string };
  /** It is bounded, and its synced folders have all files that it has evicted. */
  readonly hasAllInFolders?: boolean;
  /** Writes stay in the log without a version, so no copy or vault gets them. */
  readonly hasStuckWrites?: boolean;
  /** Its Worker has stood still for more than 45 s, so no copy or vault gets its changes. */
  readonly isBlocked?: boolean;
  /** The finding of the last `lux9 volume verify`, if that found damage. */
  readonly damage?: DamageNote;
  /** When a peer or vault last showed that this copy had gone back in time. */
  readonly rolledBackMs?: number;
  /** The size limit of history has lately deleted young versions. */
  readonly historyShortened?: Shortened;
  /** It has local folders, which no copy or vault gets. */
  readonly hasLocalFiles?: boolean;
  /** Its folder is a link or a mount that leads off the disk of the home. */
  readonly isOnOtherDisk?: boolean;
  /** Only while the disk is short of space, as counting it wakes the volume's Worker. */
  readonly historyBytes?: number;
  /** Also only then: the ordinary synced folders, and the bytes that each would free as a thin one. */
  readonly secondCopies?: readonly { readonly folder: string; readonly bytes: number }[];
  /** Vaults, and the other holders of a shared volume, or else the copies that `lux9 sync` still waits for. Those with a lasting gap do not count. */
  readonly otherCopies: number;
  /** The synced folders and links that have their paths in it. */
  readonly folders?: readonly string[];
  /** The files of its backup folders that are stored as they were read, by their paths on the machine. */
  readonly unfinishedFiles?: readonly UnfinishedFile[];
  /** Only if it has no vault of its own, and has a synced folder inside a backup folder. */
  readonly outerBackups?: OuterBackups;
  /** The other members that hold it, and its vaults, whether they count or not. */
  readonly keptBy?: readonly string[];
  /** The folders, copies and vaults that do not have all changes, and this volume if it is on demand. */
  readonly gaps: readonly Gap[];
  /** Its name in the mesh, and the other members that may subscribe to it. */
  readonly shared?: { readonly name: string; readonly candidates: readonly string[] };
  readonly conflicts: number;
  /** The oldest conflict files, by their paths in the tree. */
  readonly oldestConflicts: readonly { readonly path: string; readonly writtenMs: number }[];
}

/** Some files. `paths` has the first of them. */
export interface FileSample {
  count: number;
  readonly paths: string[];
}

/** The result of comparing a volume's files with those of the backup folders around its synced folders. */
export interface OuterBackups {
  /** The synced folders of which a backup folder has files. `leftOut` are the others, by their paths in the folder. */
  readonly folders: readonly {
    readonly folder: string;
    readonly outer: { readonly folder: string; readonly volume: string };
    readonly leftOut: FileSample;
  }[];
  /** The volume's files in none of these folders, by their paths in the volume. */
  readonly elsewhere: FileSample;
}

export interface Crashes {
  readonly name: string;
  /** Without a healthy run between them. */
  readonly inARow: number;
  /** The latest ones, oldest first. */
  readonly timesMs: readonly number[];
  readonly reason: string;
  readonly errorKind?: ErrorKind;
}

/** The certificate of a listener with `cert=`. The node renews the others itself. */
export interface CertificateHealth {
  readonly listener: string;
  readonly names: readonly string[];
  readonly issuer: string;
  readonly isSelfSigned: boolean;
  readonly fromMs: number;
  readonly untilMs: number;
  readonly files: { readonly cert: string; readonly key: string };
}

/** A signed repository that this node publishes, or takes updates from. */
export interface MetadataHealth {
  readonly kind: "release" | "registry";
  readonly expiresMs: number;
  /** The root expires first, so renewing the signatures does not help. */
  readonly isRoot: boolean;
  /** The node that signs it, if that is another one. */
  readonly publisher?: string;
}

export interface QuorumHealth {
  readonly needed: number;
  /** The voters that this node does not reach. */
  readonly missing: readonly string[];
  readonly isLost: boolean;
  readonly needsReset: boolean;
}

export interface TokenHealth {
  readonly id: string;
  readonly name?: string;
  readonly user: string;
  readonly scopes: readonly Scope[];
}

export interface MeshHealth {
  readonly node: string;
  readonly role: string;
  /** The other members that can hold files. */
  readonly others: readonly { readonly name: string; readonly role: string }[];
  readonly isPaused?: boolean;
  /** The members of any role that are away, each with the time since which this node has not seen it. */
  readonly away?: readonly { readonly name: string; readonly sinceMs: number }[];
  /** These two are absent until the mesh uses `/agreed`. */
  readonly quorum?: QuorumHealth;
  readonly voters?: readonly string[];
}
