/** How a node reports other clients' changes to a caching client. Both are ordinary 9P: a file and an attribute. */
import type { U64 } from "./qid.ts";
import type { Attr, FileServer, MaybePromise, RequestContext } from "./server/file_server.ts";

/** A read waits for the next `Invalidation`s, a line of JSON each. Changes by the reader's own session are left out. */
export const INVALIDATIONS_PATH = "/log/invalidations";

/**
 * A directory has this attribute, in no list, where changes of its names and files are reported. It is empty where all are. Where
 * some may be missed, it is the number of seconds after which a client is to ask again.
 */
export const WATCHED_XATTR = "user.lux9.watched";

/**
 * A directory has this attribute, likewise, where a file is durable once it is closed. Its value is `opener` where only a close by
 * the process that opened the file counts. In `{ cat a; cat b; } > file`, the first `cat` closes half a file.
 */
export const DURABLE_XATTR = "user.lux9.durable";

/**
 * Lets a mount on the node's machine prove that it has heard of every change, without a round trip. For a session that reads
 * `INVALIDATIONS_PATH`, this attribute of that file is `PID FD ID`. `/proc/PID/fd/FD` is then a memfd with two float64: ID, and the
 * serial. That is the number of the session's invalidations so far, dropped ones included, and grows before a change is answered.
 * It is NaN while changes have happened that are not reported yet.
 */
export const SERIAL_XATTR = "user.lux9.serial";
export const SERIAL_FILE_NAME = "lux9-serial";

/** For this long after it has made a directory, even a mount without the serial may itself answer that a name in it is missing. */
export const NEW_DIRECTORY_MS = 100;

/** The nanoseconds of ctime in a computed file that can be written. Other computed files have 0, and no write bits. */
export const VIEW_CTIME_NSEC = 1;

/** A stale cache entry, by qid.path, which survives renames and binds. With no fields, everything is stale. */
export interface Invalidation {
  /** Its contents or attributes. */
  readonly file?: U64;
  /** `name` in this directory, and the file that had the name. Beside `file`, they only say where that is. */
  readonly dir?: U64;
  readonly name?: string;
  /** The name was made, or a file was moved there. A cache needs no more than the name; inotify does. */
  readonly isNew?: boolean;
  /** The file that had the name was moved away, not removed. */
  readonly isMoved?: boolean;
  /** `file` is not known to have changed, but its name and attributes must be asked for again. Its cached contents may stay. */
  readonly isUnconfirmed?: boolean;
  /** Nothing is stale, but files are borrowed: the node has questions for mounts in `BORROWS_MOUNT_PATH`. */
  readonly isBorrowed?: boolean;
}

/** Hears of changes that do not go through a file server, until its signal aborts. */
export interface Watcher {
  readonly signal: AbortSignal;
  invalidate(invalidation: Invalidation): void;
}

/**
 * Has changes in a directory of a server with global qids reported, for as long as the directory is held. Returns the seconds of
 * `WATCHED_XATTR`; undefined where it cannot be watched.
 */
export type Watch<Node = object> = (dir: Node, watcher: Watcher) => MaybePromise<number | undefined>;

/** A line that names nothing, as the one for dropped lines, stands for everything. Throws for what is no JSON object. */
export function parseInvalidation(line: string): Invalidation {
  const { file, dir, name, isNew, isMoved, isBorrowed, isUnconfirmed } = JSON.parse(line);
  if (isBorrowed === true) return { isBorrowed };
  if (isUnconfirmed === true && typeof file === "number") return { file, isUnconfirmed };
  const place = typeof dir === "number" && typeof name === "string" && !name.includes("/")
    ? { dir, name, ...isNew === true && { isNew }, ...isMoved === true && { isMoved } }
    : {};
  return typeof file === "number" ? { file, ...place } : place;
}

/** A call to a remote node by a client that caches attributes. */
export interface CachingContext extends RequestContext {
  /** If set, collects the attributes of the files that the call finds or changes, when they cost no round trip. */
  readonly seen?: Map<object, Attr>;
  /** The buffer of a read or write is left alone until that has ended, and needs no copy. */
  readonly keepsData?: boolean;
  /** For an open: asks for the start of the file right behind it, where that costs no round trip. */
  readonly firstRead?: FirstRead;
}

export interface FirstRead {
  readonly into: Uint8Array;
  /** Also asks for the attributes of the open file, where an open may change them. */
  readonly asksForAttr?: boolean;
  /** Set by the server if it has asked. Its value is undefined if the answer may be from before the open. */
  attr?: Promise<Attr | undefined>;
  /** Set by the server if it has sent the read. Its value is undefined if that has failed. */
  bytes?: Promise<Uint8Array | undefined>;
  /** Set once they are there. */
  arrived?: Uint8Array;
}

/** A remote tree, as a mount uses it. */
export interface MountedServer<Node = object, Handle = unknown> extends FileServer<Node, Handle> {
  /** unlinkat(2) of the name that led to `node`, whichever file has it by now. Nodes can do it, diod cannot. */
  unlink(node: Node, call: CachingContext): Promise<void>;
  /** Somebody else has moved the directory `former`, and a walk has found it as `node`: the nodes below it follow. */
  moved?(former: Node, node: Node): void;
  /** The signal of the call whose request is under way with that `RequestContext.tag`, on the connection of an open file. */
  signalOf?(tag: number, handle: Handle): AbortSignal | undefined;
}
