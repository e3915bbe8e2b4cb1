/** The work that the main isolate asks of the state Worker for thin folders. state/thin does it. */
import type { ThinFile } from "../store/thin_rows.ts";

/** A large file of a thin folder that has the volume's version. */
export interface SyncedFile extends Pick<ThinFile, "root" | "path" | "stamp" | "content"> {
  /** The volume keeps its own copy, as of a database. */
  readonly isStoredTwice: boolean;
  /** False while the folder is becoming ordinary. */
  readonly mayFreeCopy: boolean;
}

export interface KeptContents {
  /** How much history has grown. */
  readonly bytes: number;
  /** The file has got a second hard link. */
  readonly isLinked: boolean;
}

export interface ThinJobs {
  /**
   * Returns the number of a folder, also if it was moved. An unknown one is added if it `becomesThin`. `ino` is its
   * directory in the volume.
   */
  attach(folder: string, ino: number, becomesThin: boolean): number | undefined;
  /** Stores all contents of a folder in the volume, and forgets the folder. Throws ENOSPC if they do not fit. */
  detach(root: number | undefined): void;
  /** Throws ENOSPC if `detach` would. */
  checkDetach(root: number): void;
  /** Makes these files the source of their chunks. */
  refer(files: readonly SyncedFile[]): void;
  /** Call for files that a program has overwritten or deleted. */
  forget(numbers: readonly number[]): void;
  /** Saves a file's contents before it is removed, or replaced by one with the contents `successor`. Throws ENOSPC. */
  keep(root: number, path: string, successor: Uint8Array | undefined): KeptContents;
  /** Stores the external chunks of a content in the volume. Throws ENOSPC, or EIO if one cannot be read. */
  takeBack(content: Uint8Array): void;
  /** Makes the volume store the recently changed files that no thin folder has. */
  protect(): void;
}

/** Jobs run in short steps, so that the log is applied and space is freed in between. */
export type ThinStep =
  | {
    readonly do: "begin";
    readonly id: number;
    readonly job: keyof ThinJobs;
    readonly args: readonly unknown[];
  }
  | { readonly do: "continue" | "cancel"; readonly id: number };

export interface ThinStepResult {
  readonly isDone: boolean;
  readonly value?: unknown;
  /** The bytes in packs that this step has made garbage. */
  readonly releasedBytes: number;
  readonly isCheckpointDue: boolean;
}
