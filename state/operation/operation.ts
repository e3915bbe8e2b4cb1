import type { Principal, Timestamp } from "../../9p/mod.ts";

/**
 * A change to a volume, stored as one record of its operation log. An operation holds the outcome of a
 * request, not the request: "now" is resolved to a time, and a mode is complete. So replaying it at any time
 * gives the same tree.
 */
export type Operation =
  | Create
  | CreateFile
  | AppendChunks
  | Link
  | Unlink
  | Rename
  | SetAttributes
  | Write
  | Settle
  | Forget
  | SetXattr
  | Snapshot
  | Unsnapshot
  | Restore
  | Receive;

interface Of<Kind extends string> {
  readonly kind: Kind;
  /** The user who made the change, and its time. */
  readonly by: Principal;
  readonly time: Timestamp;
}

/** A new file with its first name. */
export interface Create extends Of<"create"> {
  readonly ino: number;
  readonly parent: number;
  /** The entry's number, which is its readdir cookie. Each new name gets a higher one. */
  readonly eid: number;
  readonly name: string;
  /** `S` type bits and permission bits. */
  readonly mode: number;
  readonly uid: Principal;
  readonly gid: Principal;
  /** Qt.APPEND, Qt.EXCL, Qt.TMP. */
  readonly flags: number;
  readonly rdev: number;
  /** A symlink's target. */
  readonly target: string;
}

/** Format 8: a new regular file with its times and its first version. */
export interface CreateFile extends Omit<Create, "kind">, Of<"file"> {
  readonly atime: Timestamp;
  readonly mtime: Timestamp;
  readonly bytes: Uint8Array;
}

/** Format 8: a write at the end of a file, whose bytes are cut, hashed and durable already. See state/ingest. */
export interface AppendChunks extends Of<"chunks"> {
  readonly ino: number;
  readonly offset: number;
  /** The spool as a negative segment, and the place of the first chunk in it. */
  readonly spool: number;
  readonly position: number;
  readonly table: Uint8Array;
  /** In the thin format: no spool has the bytes. They are in this file of a thin folder, at the same offsets. */
  readonly source?: { readonly root: number; readonly path: string; readonly stamp: string };
}

/** Adds a hard link to a file. */
export interface Link extends Of<"link"> {
  readonly ino: number;
  readonly parent: number;
  readonly eid: number;
  readonly name: string;
}

/** Removes a name. */
export interface Unlink extends Of<"unlink"> {
  readonly ino: number;
  readonly parent: number;
  readonly name: string;
  /** A client has the file open. If this was its last name, it stays as an orphan until `Forget`. */
  readonly held: boolean;
}

/** Moves a name, replacing any file at the target. */
export interface Rename extends Of<"rename"> {
  readonly ino: number;
  readonly parent: number;
  readonly name: string;
  readonly toParent: number;
  readonly toName: string;
  readonly eid: number;
  /** A client has the replaced file open. */
  readonly held: boolean;
}

/** Sets all of a file's attributes. */
export interface SetAttributes extends Of<"attributes"> {
  readonly ino: number;
  readonly mode: number;
  readonly uid: Principal;
  readonly gid: Principal;
  readonly flags: number;
  readonly atime: Timestamp;
  readonly mtime: Timestamp;
  /** The new size of a regular file. Undefined leaves its contents unchanged. */
  readonly size: number | undefined;
}

/** Writes bytes to a file. They stay in the log until the file is settled. */
export interface Write extends Of<"write"> {
  readonly ino: number;
  readonly offset: number;
  readonly bytes: Uint8Array;
}

/** Settles a file: its writes become a new version, and move from the log into the chunk store. */
export interface Settle extends Of<"settle"> {
  readonly ino: number;
}

/** The last client has closed an orphan (a file without a name). */
export interface Forget extends Of<"forget"> {
  readonly ino: number;
}

/** Sets an extended attribute, or removes it if `value` is null. */
export interface SetXattr extends Of<"xattr"> {
  readonly ino: number;
  readonly name: string;
  readonly value: Uint8Array | null;
}

/** Names the current state of the tree. */
export interface Snapshot extends Of<"snapshot"> {
  readonly name: string;
}

export interface Unsnapshot extends Of<"unsnapshot"> {
  readonly name: string;
}

/**
 * Restores a path from a snapshot. It refers to the snapshot by name, not by journal record: replaying the
 * log may take fewer transactions, and so number the records differently.
 */
export interface Restore extends Of<"restore"> {
  readonly snapshot: string;
  /** The path from the root, with slashes between names. Empty for the whole volume. */
  readonly path: string;
  /** The path in the snapshot, if a rename has changed it since. It is last in the record, since stored records may lack it. */
  readonly source?: string;
  /** The files that clients have open. Any that loses its last name stays as an orphan until `Forget`. */
  readonly held: readonly number[];
}

/**
 * Marks the point at which changes from other replicas are merged. It changes nothing itself. It reserves its
 * record number as the version of the merged files, so that no local operation uses that number.
 */
export type Receive = Of<"receive">;

/** The types of log records. A number is never reassigned. */
export const RECORD_TYPES: { readonly [Kind in Operation["kind"]]: number } = {
  create: 1,
  link: 2,
  unlink: 3,
  rename: 4,
  attributes: 5,
  write: 6,
  settle: 7,
  forget: 8,
  xattr: 9,
  snapshot: 10,
  unsnapshot: 11,
  // 12 was a restore that referred to its snapshot by journal record.
  restore: 13,
  receive: 14,
  file: 15,
  chunks: 16,
};

/** The fields of one kind of operation, without those that all kinds have. */
export type Fields<Kind extends Operation["kind"]> = Omit<Extract<Operation, { kind: Kind }>, keyof Of<Kind>>;
