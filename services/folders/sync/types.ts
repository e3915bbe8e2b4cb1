import type { PointGap, UnfinishedFile } from "../../../lib/stages/mod.ts";

/** Which way changes go. */
export type Direction = "both" | "receive-only" | "send-only";

/** The settings of a backup folder: one that `lux9 vault add` has added. They hold only on this node. */
export interface BackupSettings {
  /** Lines as in `.gitignore`, from the top of the folder. */
  readonly exclude?: readonly string[];
  readonly excludeCaches?: boolean;
  /** Directories, from the top of the folder, in and below which ignore files keep nothing out of this backup. */
  readonly includeIgnored?: readonly string[];
  /** Other machines may change the folder through its vaults. */
  readonly twoWay?: boolean;
}

/** How the vaults of this node cover a folder's files. */
export interface Coverage {
  /** A vault stores them, from the folder's own volume or from that of a backup folder around it. */
  readonly isBackedUp: boolean;
  /** Such a backup leaves out the directories that are tagged as caches. */
  readonly excludesCaches: boolean;
  /** No other machine gets the volume's changes. */
  readonly isExclusive: boolean;
  /** It is a backup folder that no other machine may change, with or without a vault. */
  readonly isOneWay: boolean;
  /** The user has just taken over a backup with this folder, so it is not filled even if it is empty. */
  readonly isTakenOver: boolean;
}

/** A folder of the machine and a path of the tree that follow each other. */
export interface FolderSpec {
  /** Names the index file. It must stay the same from one start to the next, and change with `folder` or `path`. */
  readonly name: string;
  /** The absolute path on the machine. */
  readonly folder: string;
  /** The absolute path in the tree. */
  readonly path: string;
  readonly direction?: Direction;
  /** The volume reads large files from the folder, and keeps no copy of them. */
  readonly thin?: boolean;
  /**
   * `folder` and `path` are single names in their directories, usually of a file, and either may be missing. The losing
   * side of a conflict stays beside its name, and is not copied.
   */
  readonly isSingle?: boolean;
  readonly backup?: BackupSettings;
  placeInVolume?(): Promise<VolumeLocation | undefined>;
  coverage?(): Promise<Coverage>;
  /** Asked before each change to the folder. After false the change waits, and `scan` asks again. */
  admit?(change: IncomingChange): boolean | Promise<boolean>;
}

export interface ScanOptions {
  /** Compares the tree with the index too. Default: true. */
  readonly withTree?: boolean;
  /** Reads all files where the file system keeps no change times. */
  readonly isThorough?: boolean;
}

export interface IncomingChange {
  /** Relative to the folder. With `isSingle` it begins with the single name. */
  readonly path: string;
  readonly change: "write" | "mkdir" | "attributes" | "rename" | "remove";
  /** Differs for each state of the file in the tree. Only this state is written. Empty for `remove`. */
  readonly stamp: string;
}

export interface FolderStatus {
  /** `missing`: the folder or the path is not there. `held`: deletions wait for a confirmation. */
  readonly state: "syncing" | "synced" | "incomplete" | "held" | "missing" | "failing" | "paused";
  /** Why it is not `synced`, and what helps. */
  readonly reason?: string;
  /** The regular files and symlinks that are in sync, and their size. */
  readonly files: number;
  readonly bytes: number;
  /** How much of the large files that are being copied is done. */
  readonly copyingBytes?: number;
  /** The size of the files whose contents a first copy has yet to bring. */
  readonly awaitedBytes?: number;
  /** Files whose deletion waits, by the side that still has them. */
  readonly deletions: { readonly folder: number; readonly tree: number };
  /** Names that are skipped, or whose changes the direction or `admit` keeps back. The lists show the first 100. */
  readonly problems: Notes;
  readonly unsynced: Notes;
  /** How many of `unsynced` are devices, fifos and sockets, which are no changes. */
  readonly specialFiles?: number;
  /** The first files of a backup folder that are backed up as they were read while a program was rewriting them. */
  readonly unfinished?: readonly string[];
  /** The first files that were sent, from here or from another folder, while a program was still writing them. They are no problem. */
  readonly growing?: readonly string[];
  /** A backup folder has lately recorded a large deletion of at least so many files. */
  readonly massDeletion?: { readonly files: number; readonly time: string };
  /** The recent saves that have undone an incoming edit, newest first. */
  readonly undoneEdits?: readonly UndoneEdit[];
  /** How many of `problems` are failures. The others are skipped by a rule, such as a mount in the folder. */
  readonly failures: number;
  /** Mount points and Btrfs subvolumes in the folder that no ignore rule covers. Their files are not synced. */
  readonly skippedMounts?: readonly string[];
  /** The symlinks to the user's files and directories outside the folder, the upper ones first. */
  readonly outsideLinks?: readonly OutsideLink[];
  /** How many of `problems` the next confirmation would release. `reason` then says what it would do. */
  readonly unconfirmed?: number;
  /** The kind of those changes. */
  readonly question?: string;
  /** Its first scan has not ended, so it may have problems that are not listed yet. */
  readonly isStarting?: boolean;
  /** The folder continues a backup but does not look like it, and waits for a decision. `deletions` then counts replacements too. */
  readonly isContinuing?: boolean;
  /** Explains a surprise, such as a side that was found to be a copy or a replacement, or an edit that may be damage. */
  readonly notice?: string;
  /** Says that the volume has files that the folder ignores, and how to remove them. */
  readonly ignoreWarning?: string;
  /** Some of the names that ignore files keep out, by the directory of those files. */
  readonly ignoredBelow?: readonly IgnoredNames[];
  /** Set where inotify cannot see all changes. */
  readonly scanSeconds?: number;
  /** There, when the last complete scan began. Later changes may be unknown. */
  readonly scannedAt?: string;
  /** Another machine can overwrite a file here without a trace in its attributes. Only a thorough scan finds that. */
  readonly lacksChangeTimes?: boolean;
  /** The folder is gone from its disk, and `confirm` would fill it from the volume. */
  readonly canRefill?: boolean;
}

/** A symlink, and the real path of the directory or file to which it leads. */
export interface OutsideLink {
  readonly path: string;
  readonly target: string;
  readonly isFile?: boolean;
}

/** A version that the folder had before an incoming one. */
export interface Replaced {
  /** Its file in the tree. */
  readonly id: string;
  readonly size: number;
  /** The hash of the `hashes` of its base. */
  readonly digest: string;
}

/** A save at `time` has overwritten the file's incoming version, which has this number in its history. */
export interface UndoneEdit {
  readonly path: string;
  readonly version: number;
  readonly time: string;
}

/** Some of the names that the ignore files of a directory keep out. All paths begin at the top of the folder. */
export interface IgnoredNames {
  readonly dir: string;
  readonly paths: readonly string[];
  readonly hasMore: boolean;
}

/** How far the engine has come. The times are by a clock that never goes back. */
export interface FolderProgress extends Pick<FolderStatus, "state" | "reason" | "failures"> {
  readonly nowMs: number;
  /** A pass has looked at each change that was noticed before this time. */
  readonly lookedMs: number;
  /** Each change that was noticed or put off before this time is copied, held, or listed as a problem. */
  readonly copiedMs: number;
  /** Grows while the engine works. */
  readonly steps: number;
  readonly unfinishedFiles?: readonly UnfinishedFile[];
}

/** The time for which a lock's command ran, as times of day. */
export interface CommandRun {
  readonly sinceMs: number;
  readonly endMs: number;
  /** The paths whose changes were still waiting when it began. */
  readonly pendingBefore: readonly string[];
}

/**
 * Asks about the changes of one side: the tree's at some paths or at any, or the folder's during a command.
 * `awaitedMs` is a `nowMs` of the folder's progress, by which a pass had looked at all of them.
 */
export type UnsyncedQuery =
  | { readonly side: "tree"; readonly paths?: readonly string[]; readonly awaitedMs?: number }
  | { readonly side: "folder"; readonly command: CommandRun; readonly awaitedMs: number };

/** A change that is not copied yet. */
export interface UnsyncedPath {
  readonly path: string;
  /** It has failed, or waits for the user. */
  readonly isStuck: boolean;
  readonly isCopying?: boolean;
  readonly reason?: string;
}

/** The directory of a folder's volume in the home, and the folder's path from the volume's root. */
export interface VolumeLocation {
  readonly volumeFolder: string;
  readonly top: string;
}

/** A position in a folder's journal of rights. */
export interface RightsCursor {
  readonly epoch: string;
  readonly serial: number;
}

/** The facts about a folder that go into a restore point. */
export interface FolderReport {
  readonly gaps: readonly PointGap[];
  /** As in `FolderStatus`. */
  readonly unfinished?: readonly string[];
  /** False before the first scan has ended, and while the folder is paused or fails. */
  readonly isScanned: boolean;
  /** Absent while the folder cannot be read. */
  readonly rights?: {
    /** As in `Disk`. */
    readonly identity: string;
    readonly cursor: RightsCursor;
    readonly changed: readonly { readonly path: string; readonly isDeep: boolean }[];
    /** The paths whose attributes were changed on this machine, and not by sync. */
    readonly changedLocally: readonly string[];
  };
}

export interface Notes {
  readonly count: number;
  readonly first: readonly {
    readonly path: string;
    readonly reason: string;
    /** The volume cannot get the file's contents, and the folder has no change of its own there. */
    readonly lacksContents?: boolean;
  }[];
}

/** `edited`: a program has changed a damaged file, and some of the damage is still there. */
export type Damage = "damaged" | "edited";

export type Side = "folder" | "tree";
export type Kind = "file" | "directory" | "symlink";

/** A file as one side shows it. */
export interface Entry {
  /** `mount` is a directory of another file system. */
  readonly kind: Kind | "special" | "mount";
  /** Survives a rename. */
  readonly id: string;
  /** Changes with contents and attributes. Empty if it cannot be trusted to. */
  readonly stamp: string;
  readonly size: number;
  /** Never has setuid or setgid. */
  readonly mode: number;
  /** `SECONDS.NANOSECONDS`, the second part without leading zeros. */
  readonly mtime: string;
  readonly nlink: number;
  /** In the tree: changes with the contents. */
  readonly version?: number;
  /** In the tree, if it is marked as still being written. Only the entries of a load or a change have this. */
  readonly growing?: GrowingAt;
}

/** Whether this folder has sent a growing file, or another one. */
export type GrowingAt = "here" | "elsewhere";

/** The `user.*` attributes, sorted by name. */
export type Xattrs = readonly (readonly [name: string, value: Uint8Array])[];

/** Absent attributes stay as they are. */
export interface Attributes {
  readonly mode?: number;
  readonly mtime?: string;
  readonly xattrs?: Xattrs;
}

/** An entry with its attributes. `bytes` has a symlink's target, or the contents of a file of at most one block. */
export interface Loaded {
  readonly entry: Entry;
  readonly xattrs: Xattrs;
  /** Of a folder's file with an ACL: the mode that is synced. In the entry's, the group's bits are the ACL's mask. */
  readonly modeWithoutAcl?: number;
  readonly bytes?: Uint8Array;
  /** The volume would have to fetch the contents, so they were not read. */
  readonly isAbsent?: boolean;
}
