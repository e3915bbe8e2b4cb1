import type { Principals } from "../principal.ts";
import { errnoOf, NineError, reasonOf } from "../../os/mod.ts";
import { canWrite, Qt, type U64 } from "../qid.ts";
import { Accounts } from "./accounts.ts";
import { Budget } from "./budget.ts";
import type { Fid, FidStream, OpenUse } from "./fid.ts";
import { type FileServer, type MaybePromise, type RequestContext, then, type User } from "./file_server.ts";
import { type GraceOptions, LockGrace } from "./locks/lock_grace.ts";
import { LockQueue } from "./locks/lock_queue.ts";
import type { Request } from "./request.ts";
import { Turn } from "./turn.ts";
import { serverReasonFor } from "./reply_lerror.ts";

/** version(5) leaves the smallest msize open; below this a directory entry would hardly fit (rule R03). */
export const MSIZE_MIN = 256;
/** 8 MiB and the header. */
const MSIZE_MAX = 8 * 1024 * 1024 + 24;

export interface EngineOptions {
  readonly principals: Principals;
  /** The largest msize that is agreed to, bytes. */
  readonly msizeMax?: number;
  /** Bytes in flight on all connections together. */
  readonly bytesInFlightMax?: number;
  /** A connection that holds bytes in flight and has not moved for this long is closed. */
  readonly stallMs?: number;
  /** Fids that all sessions together may have. */
  readonly fidsMax?: number;
  /** How long a request for a lock waits for others to give theirs back, before its client is told to ask again. */
  readonly lockWaitMs?: number;
  /** Keeps the locks of mounts through a restart. Without it, a lock ends with its session. */
  readonly grace?: GraceOptions | undefined;
  /** Where use is counted, and who decides when requests start. */
  readonly accounts?: Accounts;
  /** Opens the stream of BULK_XATTR on a directory. Without it, that is an ordinary attribute. */
  readonly openBulk?: (dir: object, call: RequestContext) => Promise<FidStream>;
  readonly onError?: (report: ErrorReport) => void;
}

/** Why a request failed: for the log, not for the wire. */
export interface ErrorReport {
  readonly user: User;
  /** The message's name, as `Twalk`. */
  readonly request: string;
  /** The path in the served tree, where the request was about one. */
  readonly path?: string | undefined;
  readonly errno: number;
  readonly reason: string;
  readonly thrown: unknown;
  /** Which error reply of which session it is, counted from 1. Its client counts alike, and so can ask for this reason. */
  readonly reply?: { readonly session: object; readonly number: number } | undefined;
}

/**
 * While Linux waits for the answer, a process hears only signals that end it, so that `flock -w 1` takes as
 * long as this. Once told to ask again, it sleeps for 30 s (mount option `locktimeout`), even if the lock is
 * released meanwhile.
 */
const LOCK_WAIT_MS = 5_000;
const FIDS_MAX = 1 << 20;
/** The part of the fids that only the owner's sessions may have. */
const OWNER_SHARE = 1 / 16;
/** The share of the remaining fids that a non-owner's session may take, so that one client never takes them all. */
const SESSION_SHARE = 1 / 4;

/** The bytes each way that all connections together may hold without asking the budget. */
const SHARED_BYTES = 32 * 1024 * 1024;
/** Each connection's minimum share, however many there are. */
const SHARE_BYTES_MIN = 16 * 1024;

/** The state that all sessions on one tree share. */
export class Engine {
  readonly principals: Principals;
  readonly msizeMax: number;
  /** The largest message before a Tversion has agreed on more. */
  readonly msizeFirst = 8192;
  readonly locks = new LockQueue();
  readonly grace: LockGrace | undefined;
  readonly lockWaitMs: number;
  readonly budget: Budget;
  readonly accounts: Accounts;
  readonly turn = new Turn();
  readonly stallMs: number;
  /** Files with QTEXCL that are open, by qid.path (rule R23). */
  readonly #exclusive = new Set<U64>();
  /** By qid.path: how many fids have the file open for writing. */
  readonly #writers = new Map<U64, number>();
  readonly #onError: (report: ErrorReport) => void;
  readonly #fidsMax: number;
  #fids = 0;
  /** Clients at the moment. */
  connections = 0;
  /** Bytes of asynchronous writes in progress. */
  writingBytes = 0;
  readonly openBulk: EngineOptions["openBulk"];

  constructor(readonly server: FileServer, options: EngineOptions) {
    this.principals = options.principals;
    this.msizeMax = options.msizeMax ?? MSIZE_MAX;
    this.budget = new Budget(options.bytesInFlightMax ?? 256 * 1024 * 1024);
    this.accounts = options.accounts ?? new Accounts();
    this.stallMs = options.stallMs ?? 30_000;
    this.lockWaitMs = options.lockWaitMs ?? LOCK_WAIT_MS;
    this.#fidsMax = options.fidsMax ?? FIDS_MAX;
    this.openBulk = options.openBulk;
    this.#onError = options.onError ?? (() => {});
    this.grace = this.locks.listener = options.grace && new LockGrace(this.locks, options.grace);
  }

  /** One connection's part of what all may hold for small messages, each way: `max` bytes where they are few. */
  share(max: number): number {
    return Math.max(SHARE_BYTES_MIN, Math.min(max, Math.floor(SHARED_BYTES / this.connections)));
  }

  report(report: ErrorReport): void {
    const reason = serverReasonFor(report.user, report.thrown);
    this.#onError(reason === undefined ? report : { ...report, reason });
  }

  /** For an error that no client asked about, such as one while closing for a client that has gone. */
  reportQuiet(thrown: unknown): void {
    const user: User = { name: "none", groups: new Set(), standing: "none" };
    this.#onError({ user, request: "close", errno: errnoOf(thrown), reason: reasonOf(thrown), thrown });
  }

  /** Counts one more fid of a user, for a session that has `held`, or EMFILE. */
  countFid(user: User, held: number): void {
    const others = this.#fids - held;
    const max = user.standing === "owner"
      ? this.#fidsMax - others
      : Math.floor((this.#fidsMax * (1 - OWNER_SHARE) - others) * SESSION_SHARE);
    if (held >= max) {
      throw new NineError(
        "EMFILE",
        `The session has ${held} fids, others ${others}; the limit is ${max}: clunk some`,
      );
    }
    this.#fids++;
  }

  /** Fids of all sessions. */
  get fids(): number {
    return this.#fids;
  }

  /** Claims an exclusive file, or EBUSY while somebody has it open. Undefined for other files. */
  claim(qid: { type: number; path: U64 }): U64 | undefined {
    if (!(qid.type & Qt.EXCL)) return undefined;
    if (this.#exclusive.has(qid.path)) {
      throw new NineError("EBUSY", "The file is for exclusive use (DMEXCL) and is open already");
    }
    this.#exclusive.add(qid.path);
    return qid.path;
  }

  unclaim(path: U64 | undefined): void {
    if (path !== undefined) this.#exclusive.delete(path);
  }

  /** Counts a fid that has opened a file for writing, or has closed it. */
  countWriter(file: U64, change: 1 | -1): void {
    const count = (this.#writers.get(file) ?? 0) + change;
    if (count > 0) this.#writers.set(file, count);
    else this.#writers.delete(file);
  }

  /** Whether a client has the file with this qid.path open for writing. */
  hasWriter(file: U64): boolean {
    return this.#writers.has(file);
  }

  /** Clunks the fid: commits its attribute, closes its file, and releases its locks and node. */
  close(fid: Fid, request: Request): MaybePromise<void> {
    const use = fid.use;
    if (use.kind === "xattr-read" || use.kind === "xattr-write") {
      request.session.attributeBytes -= use.value.byteLength;
    }
    fid.use = { kind: "idle" };
    const letGo = () => {
      this.#fids--;
      this.server.drop?.(fid.node);
      if (fid.link !== undefined) this.server.drop?.(fid.link);
    };
    try {
      const later = use.kind === "open"
        ? this.#closeOpen(fid, use, request)
        : use.kind === "xattr-write"
        ? this.#commitXattr(fid, use, request)
        : use.kind === "bulk"
        ? use.stream.close()
        : undefined;
      if (later instanceof Promise) return later.finally(letGo);
    } catch (thrown) {
      letGo();
      throw thrown;
    }
    letGo();
  }

  #closeOpen(fid: Fid, use: OpenUse, request: Request): MaybePromise<void> {
    this.unclaim(use.exclusive);
    if (canWrite(use.flags)) this.countWriter(use.file, -1);
    if (!request.dropped) this.grace?.closed(use.file, fid);
    const staysOpen = request.dropped && this.grace?.dropped(use.file, fid, request.session.silentMs);
    this.locks.releaseThrough(use.file, fid);
    if (staysOpen) return;
    const remove = () => use.removeOnClose ? this.server.remove?.(fid.named, request) : undefined;
    let closed: MaybePromise<void> | undefined;
    try {
      const call: RequestContext = fid.isDiscarded
        ? { user: request.user, signal: request.signal, session: request.session, dropped: true }
        : request;
      closed = this.server.close?.(fid.node, use.handle, call);
    } catch (thrown) {
      return then(remove(), () => {
        throw thrown;
      });
    }
    if (closed instanceof Promise) return closed.finally(remove);
    return remove();
  }

  /** Rule R42: an attribute of another size than was announced is an error, and nothing is set. */
  #commitXattr(
    fid: Fid,
    use: Extract<Fid["use"], { kind: "xattr-write" }>,
    request: Request,
  ): MaybePromise<void> {
    if (use.written !== use.value.byteLength) {
      throw new NineError(
        "EINVAL",
        `${use.written} bytes were written of an attribute that was announced with ${use.value.byteLength}`,
      );
    }
    if (!this.server.setxattr) {
      throw new NineError("EOPNOTSUPP", "The file server does not support extended attributes");
    }
    // A client's removexattr arrives as a replacement by nothing.
    const value = use.value.byteLength === 0 && use.flags === XATTR_REPLACE ? null : use.value;
    return this.server.setxattr(fid.node, use.name, value, use.flags, request);
  }
}

const XATTR_REPLACE = 2;
