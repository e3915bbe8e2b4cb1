import type { Room } from "./room.ts";

/**
 * A folder on a disk, for all code that stores data. Changes and syncs are separate calls, so that a
 * simulated disk can lose everything that was not synced. Paths are relative to the folder, with `/` as
 * separator. A failed call throws a NineError with the system's errno and the path in its message.
 */
export interface Disk {
  /**
   * Opens a file for reading and writing. ENOENT if it is missing and `create` is off; EEXIST if it exists
   * and `exclusive` is on.
   */
  open(path: string, options?: OpenOptions): DiskFile;
  /** The names in a folder, sorted; none if there is no such folder. */
  list(folder: string): string[];
  /** Renames within one folder, replacing any file of the new name. Durable once the folder is synced. */
  rename(from: string, to: string): void;
  /** Removes a file; open handles stay readable. Durable once its folder is synced. */
  remove(path: string): void;
  /** Makes a folder and its parents, if missing. Durable when the call returns. */
  makeFolder(path: string): void;
  /** Makes a folder's entries durable, but not the contents of its files. Does not block. */
  syncFolder(path: string): Promise<void>;
  /** Like `syncFolder`, but blocks. For start-up and for Workers, which have nothing else to do. */
  syncFolderBlocking(path: string): void;
  /**
   * Makes a hard link, durable once the new name's folder is synced. False if the file system has no hard
   * links.
   */
  link?(from: string, to: string): boolean;
  stat?(path: string): DiskStat;
  room?(): Room;
}

export interface DiskStat {
  readonly inode: number;
  readonly links: number;
  readonly size: number;
  /** Bytes that the file takes on the disk: fewer than `size` if it has holes. */
  readonly allocated: number;
}

export interface OpenOptions {
  readonly create?: boolean;
  readonly exclusive?: boolean;
}

/**
 * A memory-mapped part of a file. Only the kernel may read it: if the file was truncated, our own read would
 * raise SIGBUS.
 */
export interface DiskMapping {
  readonly address: number;
  unmap(): void;
}

/** An open file. `close` closes its descriptor, after any sync that is still running. */
export interface DiskFile {
  /** The current size in bytes. */
  size(): number;
  /**
   * Fills `into` from `offset` on. Returns the number of bytes read, which is short only at the end of the
   * file.
   */
  pread(into: Uint8Array, offset: number): number;
  /**
   * Writes all of `bytes` at `offset`. On return they are in the kernel, and survive a crash of the process.
   * If it throws (ENOSPC, EIO, EDQUOT), some of them may have been written.
   */
  pwrite(bytes: Uint8Array, offset: number): void;
  /** Begins to write a range to the disk, without waiting. It makes nothing durable. */
  startWriteback?(offset: number, length: number): void;
  /** Maps whole pages from `offset` on into memory. Undefined if that fails. */
  map?(offset: number, length: number): DiskMapping | undefined;
  /** Sets the file's size, by truncating it or extending it with zeros. */
  truncate(size: number): void;
  /** Frees the space of a range, which reads as zeros from then on. False where the file system cannot. */
  punch?(offset: number, length: number): boolean;
  /**
   * Reserves `length` bytes of disk space without changing the file's size. False if that is not possible.
   */
  allocate?(length: number): boolean;
  /**
   * fdatasync(2) on another thread. Once it resolves, earlier writes survive a power loss; the file's name
   * needs a sync of its folder. After a failure the state of earlier writes is unknown, and a retry does not
   * help: the kernel may have dropped those pages (Rebello et al., "Can Applications Recover from fsync
   * Failures?", USENIX ATC 2020).
   */
  sync(): Promise<void>;
  /** Like `sync`, but blocks. */
  syncBlocking(): void;
  /** Closing twice is harmless; other calls after it are EBADF. */
  close(): void;
}
