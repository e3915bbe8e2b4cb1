import type { NineError, Timestamp } from "../../../9p/mod.ts";

/** Larger contents are read and written by ordinary 9P, whose round trips then no longer count. */
export const CONTENT_BYTES_MAX = 128 * 1024;

/**
 * The files below one directory. A path is relative to it, as `a/b`, and `""` is the directory itself. Symbolic links are
 * never followed. Calls take effect in their order, and one that fails does not stop the others: so make many without
 * awaiting each, and await `room()` between them. Errors are NineErrors.
 */
export interface Bulk extends AsyncDisposable {
  /**
   * Makes a file, directory or symbolic link; EEXIST if the name is taken. A file that cannot be completed is removed.
   * `bytes` must stay unchanged until the call has ended.
   */
  create(path: string, entry: NewEntry): Promise<void>;
  change(path: string, attributes: Attributes): Promise<void>;
  /** Removes as much of a directory tree as it can. Returns whether all of it is gone. */
  removeTree(path: string): Promise<boolean>;
  /**
   * A directory and everything below it, in pages. A directory comes before its contents. Directories that are made after the
   * first page are left out, so a copy into its own source ends. One listing at a time.
   */
  list(path: string): AsyncIterable<readonly Listed[]>;
  /** A promise while so much is under way that the caller should wait. */
  room(): Promise<void> | undefined;
}

export interface Attributes {
  /** `S` type bits and permission bits. */
  readonly mode: number;
  readonly atime?: Timestamp;
  readonly mtime?: Timestamp;
}

export interface NewEntry extends Attributes {
  /** The contents of a regular file, up to CONTENT_BYTES_MAX. */
  readonly bytes?: Uint8Array;
  /** The target of a symbolic link. */
  readonly target?: string;
}

export interface BulkEntry extends NewEntry {
  readonly path: string;
  readonly size: number;
  /**
   * Absent for a file that is large, has holes, is generated on reading, or could not be read at once and in one piece. It may
   * be a view of a larger buffer: copy it to keep it for long.
   */
  readonly bytes?: Uint8Array;
  readonly failure?: undefined;
}

/** An entry, or the reason why it or the names in it could not be read. */
export type Listed = BulkEntry | { readonly path: string; readonly failure: NineError };
