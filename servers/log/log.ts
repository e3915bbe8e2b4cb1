import {
  type Attr,
  type FileServer,
  type Invalidation,
  type MaybePromise,
  NineError,
  O,
  plainAttr,
  type Principal,
  Qt,
  READS_XATTR,
  type RequestContext,
  S,
  type User,
} from "../../9p/mod.ts";
import { checkRootAname } from "../../lib/aname.ts";
import { Errors } from "./errors.ts";
import { Feed, type FeedOptions, type Reader } from "./feed.ts";
import { readBytes } from "../../lib/io/read_bytes.ts";
import { type OpenWatches, WatchFile } from "./watch_file.ts";

/** A change, as it stands in `/log/events` after the time. */
export interface EventLine {
  readonly event: string;
  readonly path: string;
  readonly from?: string;
  readonly user: Principal;
  /** The node that reported the change, if another node made it. */
  readonly via?: string;
}

/** Why a request failed, as it stands in `/log/errors` after the time. */
export interface ErrorLine {
  readonly user: Principal;
  readonly request: string;
  /** Where it is known. */
  readonly path?: string;
  /** `ENOENT` */
  readonly code: string;
  readonly reason: string;
}

/** A log on disk, as it was when it was opened. */
export interface StoredLog {
  /** At most `count` bytes; none at the end. */
  read(offset: number, count: number): Promise<Uint8Array>;
  close(): Promise<void>;
}

export interface LogOptions extends FeedOptions {
  /** Opens the file `audit`. Without it there is no such file. */
  readonly audit?: () => Promise<StoredLog>;
  readonly uid: Principal;
  readonly gid: Principal;
  /** The part of an event that a reader with scopes sees. Without it they see none. */
  readonly inScopes?: (scopes: NonNullable<User["scopes"]>, event: EventLine) => EventLine | undefined;
  /** Bytes of errors that are kept; the user with the most loses the oldest first. */
  readonly errorBytesMax?: number;
  /** Milliseconds since 1970. */
  readonly now?: () => number;
  /** Called when the first reader of events comes and when the last goes: nobody need make events between. */
  readonly onWatched?: (watched: boolean) => void;
  /** The same without readers that are other nodes. */
  readonly onWatchedHere?: (watched: boolean) => void;
  /** Where `invalidations` come from, each with the session that caused it. Returns the unsubscribe function. */
  readonly invalidations?: (
    listener: (line: Invalidation, origin: object | undefined) => void,
    reader?: object,
  ) => () => void;
  /** Serves the file `watch`. Without it there is no such file. */
  readonly watches?: OpenWatches;
}

export interface Log {
  readonly server: FileServer<object, Handle>;
  /** `view` filters the event for users other than the owner. Users always see their own changes. */
  event(event: EventLine, view?: (user: User) => EventLine | undefined): void;
  /** A reader with scopes sees only the errors of sessions with the same `scopes`. */
  error(error: ErrorLine, scopes?: User["scopes"]): void;
}

type Name = "/" | "events" | "errors" | "invalidations" | "audit" | "watch";
interface Node {
  readonly name: Name;
  readonly path: number;
  /** Whether a read waits. */
  readonly blocks?: boolean;
}
type Handle =
  & ({ readonly reader: Reader | WatchFile } | { readonly bytes: Uint8Array } | {
    readonly stored: StoredLog;
  })
  & { readonly user: User };

const ROOT: Node = { name: "/", path: 1 };
const FILES: readonly Node[] = [
  { name: "events", path: 2, blocks: true },
  { name: "errors", path: 3 },
  { name: "invalidations", path: 4, blocks: true },
];
const AUDIT: Node = { name: "audit", path: 5 };
const WATCH: Node = { name: "watch", path: 6, blocks: true };

const MODES: Readonly<Record<Name, number>> = {
  "/": S.IFDIR | 0o555,
  events: S.IFREG | 0o444,
  errors: S.IFREG | 0o444,
  invalidations: S.IFREG | 0o444,
  audit: S.IFREG | 0o400,
  watch: S.IFREG | 0o666,
};

const ERROR_BYTES_MAX = 1024 * 1024;
/** Files that one user other than the owner may have open here: each holds its lines. */
const OPENS_MAX = 64;

/**
 * `events`: each read gives the next changes that the reader may see as JSON lines, and waits for one where there is
 * none. It can be walked to and is not listed: no type of file would do, since kernels answer opens of fifos and devices
 * themselves. `errors`: the last reasons behind the reader's own errors; the owner sees everybody's.
 * `invalidations`: like `events`, for the caches of the owner's mounts (`INVALIDATIONS_PATH`). `audit`: for the owner.
 * `watch`: like `events`, for the directories that the reader writes to it (`WATCH_PATH`).
 */
export function log(options: LogOptions): Log {
  const now = options.now ?? Date.now;
  const files = [...FILES, ...options.audit ? [AUDIT] : [], ...options.watches ? [WATCH] : []];
  /** Blocking files are not listed, so that `grep -r` ends. */
  const listed = files.filter(({ blocks }) => !blocks);
  const feed = new Feed(options);
  const errors = new Errors(options.errorBytesMax ?? ERROR_BYTES_MAX);
  /** How many files each user has open. */
  const opens = new Map<Principal, number>();
  const startedSec = Math.floor(now() / 1000);

  function attr(node: Node): Attr {
    return plainAttr(qid(node), MODES[node.name], options.uid, options.gid, startedSec);
  }

  /** Readers that are no other nodes. */
  let here = 0;

  function watch(user: User): Handle {
    const isHere = user.exports === undefined;
    if (feed.readers === 0) options.onWatched?.(true);
    if (isHere && here++ === 0) options.onWatchedHere?.(true);
    const reader = feed.reader(user, () => {
      if (feed.readers === 0) options.onWatched?.(false);
      if (isHere && --here === 0) options.onWatchedHere?.(false);
    });
    return { user, reader };
  }

  function watchForCache({ user, session }: RequestContext): Handle {
    if (user.standing !== "owner" || user.exports !== undefined || user.scopes || !options.invalidations) {
      throw new NineError("EACCES", "Only the node's owner may read invalidations: read events");
    }
    countOpen(user);
    const unlisten = options.invalidations((line, origin) => {
      if (origin === undefined || origin !== session) reader.push(line);
    }, session);
    const reader = new Feed(options).reader(user, unlisten);
    return { user, reader };
  }

  async function watchDirectories(call: RequestContext): Promise<Handle> {
    const { user } = call;
    if (user.scopes) {
      throw new NineError("EACCES", "A token with scopes may not watch directories: read events");
    }
    countOpen(user);
    try {
      return { user, reader: await WatchFile.open(options.watches!, call) };
    } catch (thrown) {
      uncountOpen(user);
      throw thrown;
    }
  }

  function countOpen(user: User): void {
    const count = opens.get(user.name) ?? 0;
    if (count >= OPENS_MAX && user.standing !== "owner") {
      throw new NineError("EMFILE", `${user.name} has ${count} files of the log open: close some`);
    }
    opens.set(user.name, count + 1);
  }

  function uncountOpen(user: User): void {
    const count = opens.get(user.name)! - 1;
    if (count > 0) opens.set(user.name, count);
    else opens.delete(user.name);
  }

  const server: FileServer<Node, Handle> = {
    attach(aname) {
      checkRootAname(aname);
      return ROOT;
    },
    qid,
    name: (node) => node.name,
    parent: () => ROOT,
    walk(_dir, name) {
      const file = files.find((one) => one.name === name);
      if (!file) throw new NineError("ENOENT", `There is no ${name} here, only events and errors`);
      return file;
    },
    getattr: attr,
    open(node, flags, call): MaybePromise<Handle> {
      const { user } = call;
      if (node === WATCH) return watchDirectories(call);
      if ((flags & O.ACCMODE) !== O.RDONLY) throw new NineError("EACCES", `${node.name} can only be read`);
      if (node === ROOT) return { user, bytes: new Uint8Array() };
      if (node === AUDIT) return options.audit!().then((stored) => ({ user, stored }));
      if (node.name === "invalidations") return watchForCache(call);
      countOpen(user);
      if (node.name === "events") return watch(user);
      const seesAll = user.standing === "owner" && !user.scopes;
      return { user, bytes: errors.of(seesAll ? undefined : errorKey(user.name, user.scopes)) };
    },
    close(node, handle) {
      if ("stored" in handle) return handle.stored.close();
      if (node !== ROOT) uncountOpen(handle.user);
      if ("reader" in handle) handle.reader.close();
    },
    read(_node, handle, offset, into, { signal }): number | Promise<Uint8Array> {
      if ("stored" in handle) return handle.stored.read(offset, into.byteLength);
      if ("bytes" in handle) return readBytes(handle.bytes, offset, into);
      const next: MaybePromise<Uint8Array> = handle.reader.read(into.byteLength, signal);
      if (next instanceof Promise) return next;
      into.set(next);
      return next.byteLength;
    },
    write(node, handle, _offset, data) {
      if (!("reader" in handle && handle.reader instanceof WatchFile)) {
        throw new NineError("EACCES", `${node.name} can only be read`);
      }
      handle.reader.write(data);
      return data.byteLength;
    },
    getxattr(node, name) {
      if (node === ROOT || name !== READS_XATTR) {
        throw new NineError("EOPNOTSUPP", "The log has no extended attributes");
      }
      return new TextEncoder().encode(node.blocks ? "waiting" : "finite");
    },
    list(_dir, _handle, cookie) {
      return listed.slice(Number(cookie)).map((node, i) => ({
        name: node.name,
        qid: qid(node),
        cookie: Number(cookie) + i + 1,
        mode: S.IFREG,
        attr: attr(node),
      }));
    },
  };

  return {
    server: server as FileServer<object, Handle>,
    event(event, view = () => undefined) {
      const time = new Date(now()).toISOString();
      feed.push((user) => {
        const isTheirs = user.standing === "owner" || event.user === user.name && event.via === undefined;
        const seen = isTheirs ? event : view(user);
        const shown = seen && user.scopes ? options.inScopes?.(user.scopes, seen) : seen;
        return shown && { time, ...shown };
      });
    },
    error(error, scopes) {
      const time = new Date(now()).toISOString();
      errors.add(errorKey(error.user, scopes), { time, ...error, ...scopes && { scopes } });
    },
  };
}

function errorKey(user: Principal, scopes: User["scopes"]): string {
  return scopes ? `${user}\0${JSON.stringify(scopes)}` : user;
}

/** Streams and logs have version 0 and length 0 (rule R20). */
function qid(node: Node) {
  return { type: node === ROOT ? Qt.DIR : Qt.FILE, version: 0, path: node.path };
}
