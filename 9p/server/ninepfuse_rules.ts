import type { Body } from "../wire/messages.ts";
import type { Fid } from "./fid.ts";
import type { Attr, Change, MaybePromise } from "./file_server.ts";

/**
 * What the handlers ask or tell in a session of 9pfuse; `dialects/ninepfuse` implements it. A method that takes a function
 * runs it in the handler's place. `R` is the type of the session's requests.
 */
export interface NinePFuseRules<R> {
  /** Whether `lux9 mount` has started this 9pfuse, with the mount option max_read. Some rules would mislead any other. */
  readonly hasMaxRead: boolean;
  /** A text from which 9pfuse derives the errno, or the nearest one that it knows. */
  errorText(errno: number): string;
  /** A walk has made a new fid. `original` is the fid that it is a clone of. */
  walked(fid: Fid, original: Fid | undefined): void;
  stat(fid: Fid, request: R, stat: () => MaybePromise<Attr>): MaybePromise<Attr>;
  /** `mode` is that of the Topen. */
  open(
    number: number,
    fid: Fid,
    mode: number,
    request: R,
    open: () => MaybePromise<Body<"Ropen">>,
  ): MaybePromise<Body<"Ropen">>;
  /** Throws unless names may be made and removed in the directory. */
  checkFolder(dir: unknown, request: R): MaybePromise<void>;
  /**
   * The permissions that a new file gets only if its directory has them, where that differs from open(5). Programs expect
   * only their umask to apply: tar fills a directory while that is still private.
   */
  readonly creationMask: number | undefined;
  /** Creates a regular file. */
  create<T>(dir: unknown, name: string, create: () => MaybePromise<T>): MaybePromise<T>;
  /** The fid of that number now stands for a new file or directory. */
  created(number: number): void;
  /** The fid's file is being read. */
  noteRead(fid: Fid): void;
  /** The bytes for a read that the kernel may have split. Undefined if the file can be read as for any client. */
  read(fid: Fid, offset: number, count: number, request: R): Promise<Uint8Array> | undefined;
  /** Whether a write of this length may be a piece of a longer one, although its message has room for more. */
  isFullWrite(bytes: number): boolean;
  /** Writes at the offset, or at the real end of the file if the write is an append. */
  write(fid: Fid, offset: number, data: Uint8Array, request: R): MaybePromise<number>;
  writeInPlace(fid: Fid, offset: number, data: Uint8Array, request: R): MaybePromise<number>;
  sync<T>(fid: Fid, sync: () => T): T;
  /** Whether a program has the fid's file open for writing, so that a copy cannot take its place. */
  isBeingWritten(fid: Fid): boolean;
  /** Throws unless a Twstat may make this change. */
  checkChange(fid: Fid, change: Change, request: R): MaybePromise<void>;
  /** Gives the fid's file another name in its directory. */
  rename(fid: Fid, name: string, request: R, rename: () => MaybePromise<void>): MaybePromise<void>;
  /** Throws unless the fid's name may be removed. */
  checkRemoval(fid: Fid, request: R): MaybePromise<void>;
  /** For one reply of a listing: a function that says whether one more name fits. Undefined if only the reply limits it. */
  listingRoom(): ((name: string) => boolean) | undefined;
  /** A read of the directory has returned entries. */
  listed(fid: Fid): void;
  /** Whether this read of the directory must return nothing, although the listing goes on. */
  pausesListing(fid: Fid, offset: number): boolean;
}
