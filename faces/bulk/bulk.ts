import type { NineError, Timestamp, U64 } from "../../9p/mod.ts";

/** Larger contents are read and written by ordinary 9P, whose round trips then no longer count. */
export const CONTENT_BYTES_MAX = 128 * 1024;

/**
 * The files below one directory. A path is relative to it, as `a/b`, and `""` is the directory itself. Symbolic links are
 * never followed. Calls take effect in their order, and one that fails does not stop the others: so make many without
 * awaiting each, and await `room()` between them. Errors are NineErrors.
 */
export interface Bulk extends AsyncDisposable {
  /**
   * Makes a file, directory or symbolic link. An existing file or directory of the same type is changed in place, so it keeps
   * its identity and its other extended attributes. Any other existing name is EEXIST. A new file that fails is removed.
   * `bytes` must stay unchanged until the call has ended.
   */
  put(path: string, entry: NewEntry, expected?: Expected): Promise<BulkEntry>;
  get(path: string, wanted?: Wanted): Promise<BulkEntry>;
  change(path: string, change: BulkChange, expected?: Expected): Promise<BulkEntry>;
  /** `expected` is about the target. Without it, the target is replaced as by rename(2). */
  rename(path: string, target: string, expected?: Expected): Promise<BulkEntry>;
  /** Removes a file or an empty directory. */
  remove(path: string, expected?: Expected): Promise<void>;
  /** Removes as much of a directory tree as it can. Returns whether all of it is gone. */
  removeTree(path: string): Promise<boolean>;
  /**
   * A directory and everything below it, in pages. A directory comes before its contents. Directories that are made after the
   * first page are left out, so a copy into its own source ends. One listing at a time.
   */
  list(path: string, wanted?: Wanted): AsyncIterable<readonly Listed[]>;
  /** Resolves when all earlier changes are durable. */
  sync(): Promise<void>;
  /** A promise while so much is under way that the caller should wait. */
  room(): Promise<void> | undefined;
}

/** The condition of a change: that the name is free (else EEXIST), or that the file is still this one (else ESTALE). */
export type Expected = "absent" | Pick<BulkEntry, "id" | "version">;

export interface BulkChange {
  /** Permission bits. They are ignored for a symbolic link. */
  readonly mode?: number;
  readonly atime?: Timestamp;
  readonly mtime?: Timestamp;
  /** Extended attributes to set, or with null to remove. */
  readonly xattrs?: ReadonlyMap<string, Uint8Array | null>;
}

export interface NewEntry extends BulkChange {
  /** `S` type bits and permission bits. */
  readonly mode: number;
  /** The contents of a regular file, up to CONTENT_BYTES_MAX. */
  readonly bytes?: Uint8Array;
  /** The target of a symbolic link. */
  readonly target?: string;
}

export interface Wanted {
  readonly contents?: boolean;
  /** The extended attributes in `user.`. */
  readonly xattrs?: boolean;
}

export interface BulkEntry extends NewEntry {
  readonly path: string;
  readonly size: number;
  readonly atime: Timestamp;
  readonly mtime: Timestamp;
  /** The qid's path and version. */
  readonly id: U64;
  readonly version: number;
  /**
   * Absent, even if wanted, for a file that is large, has holes, is generated on reading, or could not be read at once and in one
   * piece. It may be a view of a larger buffer: copy it to keep it for long.
   */
  readonly bytes?: Uint8Array;
  readonly xattrs?: ReadonlyMap<string, Uint8Array>;
  readonly failure?: undefined;
}

/** An entry, or the reason why it or the names in it could not be read. */
export type Listed = BulkEntry | { readonly path: string; readonly failure: NineError };
