import type { RequestContext } from "../../9p/mod.ts";
import type { StorageMode } from "../../lib/contents/mod.ts";
import type { Subscribers } from "../../os/mod.ts";
import type { LeftFile, Logged, Operation } from "../../state/operation/mod.ts";
import type { FileUse, IndexReader } from "../../state/store/mod.ts";

export interface StoredContent {
  /** Fills `into`, and returns the number of bytes read. */
  read(offset: number, into: Uint8Array): number;
  /**
   * As SEEK_DATA and SEEK_HOLE: the first offset from `offset` on that is in data or in a hole, or else the
   * size.
   */
  seek(whence: "data" | "hole", offset: number): number;
  /**
   * The memory addresses of these bytes, valid for this turn of the event loop: address, length, address,
   * length, …
   */
  spans(offset: number, count: number): number[] | undefined;
}

/** The part of the store that decides when writes to open files become versions. */
export interface OpenWrites {
  /** Set by the file server. */
  files:
    | {
      settle(inos: readonly number[]): void;
      inTransaction(): number[];
      uses(): Map<number, FileUse>;
      databases(): string[];
    }
    | undefined;
  /** Called at a file's first write since its last version. */
  wrote(ino: number): void;
  synced(ino: number): void;
  /** Called when a version of the file is logged, or the file is deleted. */
  settled(ino: number): void;
  /** Called when the file has no lock. */
  unlocked(ino: number): void;
}

/**
 * The part of a volume's store that the file server needs. Every method is synchronous unless it returns a
 * promise.
 */
export interface VolumeStore {
  readonly index: IndexReader;
  readonly left: readonly LeftFile[];
  /** Allocate inode numbers and entry numbers that were never used before. */
  nextIno(): number;
  nextEid(): number;
  /** Logs an operation, so that it survives a crash of the process. Throws ENOSPC if there is no room. */
  append(operation: Operation): Logged;
  /** Fills `into` with bytes of a write that is in the log. */
  readLogged(segment: number, position: number, into: Uint8Array): void;
  /** Opens settled contents by their descriptor from the index. */
  openContent(content: Uint8Array): StoredContent;
  readonly hasAbsent: boolean;
  readonly mode: StorageMode;
  /**
   * Whether a chunk that these bytes need is absent. With `withLists`, any of the content's chunk lists
   * counts too.
   */
  lacks(content: Uint8Array, start: number, end: number, withLists?: boolean): boolean;
  /** Fetches those chunks from other replicas. Throws EIO, with advice, if no peer delivers them in time. */
  fetch(
    content: Uint8Array,
    start: number,
    end: number,
    signal: AbortSignal,
    withLists?: boolean,
  ): Promise<void>;
  /** Resolves when all operations so far would survive a power loss. `ino` is the file of an fsync. */
  sync(ino?: number): Promise<void>;
  /** A promise that changes must wait for, if the index is too far behind the log. */
  behind(): Promise<void> | undefined;
  /** Resolves when the running merge of other replicas' changes is visible. Undefined if none is running. */
  paused(): Promise<void> | undefined;
  readonly openWrites: OpenWrites;
  readonly cache: {
    readonly isBounded: boolean;
    readonly isFull: boolean;
    /** A promise that a writer of contents must wait for while the bound is reached. */
    roomToWrite(call: { readonly signal: AbortSignal }, isSmallEdit: boolean): Promise<void> | undefined;
  };
  /** See `ThinVolume` in state/volume. */
  readonly thin: {
    readonly isOn: boolean;
    readonly reads: {
      read(
        content: Uint8Array,
        offset: number,
        count: number,
        signal: AbortSignal,
      ): Promise<Uint8Array> | undefined;
    };
    takeBack(content: Uint8Array, signal: AbortSignal): Promise<void> | undefined;
  };
  /** The name of the node behind each author of versions. Empty if the volume has no other replica. */
  nodeNames(): ReadonlyMap<string, string>;
  /** Resolves when the index has all operations so far. */
  caughtUp(): Promise<void>;
  /** Resolves when the index has caught up or is stuck. Undefined if it already has all operations. */
  lag(): Promise<void> | undefined;
  /** See `VolumeEvents` in state/volume. */
  readonly events: {
    readonly renewed: Subscribers;
    readonly snapshot: Subscribers;
    readonly restored: Subscribers<[changed?: ReadonlySet<number>]>;
    readonly lost: Subscribers<[ino: number, number: number, reason: string]>;
  };
  /** The index may show changes from elsewhere that `events.restored` has not announced yet. */
  readonly isAhead: boolean;
  heldFiles: (() => number[]) | undefined;
  /** Called at each read of a file's present contents. */
  readonly onRead?: (file: { readonly ino: number; readonly version: number }, call: RequestContext) => void;
  /** Counts the files whose changes are in no record yet, and the bytes written to them. */
  unrecorded: (() => { files: number; bytes: number }) | undefined;
  /** Whether writes stay in the log because settling them has failed. */
  hasStuckWrites: (() => boolean) | undefined;
  /** The total and the free space for contents, in bytes. */
  space(): { readonly bytes: number; readonly free: number };
}
