import { canRead, canWrite, Qt, type U64 } from "../qid.ts";
import { NineError } from "../../os/mod.ts";
import type { Account } from "./accounts.ts";
import type { RequestContext, User } from "./file_server.ts";
import type { Request } from "./request.ts";
import type { LateRead } from "./late_read.ts";

/** The error for a read that was pipelined behind an unfinished open. It is not logged, because the client reads again. */
export const NOT_OPEN_YET = new NineError("EBADF", "A read on a fid that is not open yet: wait for the open");

/** A fid's use beyond naming a file. */
export type Use =
  | { kind: "idle" }
  | {
    kind: "open";
    handle: unknown;
    flags: number;
    removeOnClose: boolean;
    exclusive: U64 | undefined;
    /** The qid.path that it had when it was opened: its locks are known by it. */
    file: U64;
    list: Listing;
  }
  /** Of Txattrwalk: the value, or the list of names, as it was then. */
  | { kind: "xattr-read"; value: Uint8Array }
  /** Of Txattrwalk to BULK_XATTR. */
  | { kind: "bulk"; stream: FidStream }
  /** Of Txattrcreate: what was written so far of `value.length` bytes. */
  | { kind: "xattr-write"; name: string; value: Uint8Array; written: number; flags: number };

/** Bytes in both directions, without offsets. `data` is a view that dies when `write` returns its promise. */
export interface FidStream {
  read(count: number): Promise<Uint8Array>;
  write(data: Uint8Array, call: RequestContext): Promise<number>;
  close(): Promise<void>;
}

/** Where the next read of a directory goes on. 9P2000 counts bytes (rule R28), 9P2000.L has cookies. */
export interface Listing {
  offset: number;
  cookie: U64;
  /** Where the last read would have ended, had it been given all that it asked for; 0 before the first. */
  end: number;
}

export type OpenUse = Extract<Use, { kind: "open" }>;

/** A client's name for a node, with what it has done to it. */
export class Fid {
  use: Use = { kind: "idle" };
  /** Requests that are under way on it. */
  readonly pending = new Set<Request>();
  /** How much its last read has brought. */
  lastReadBytes = 0;
  /** Its last Treaddir has found nothing but `.` and `..`. */
  foundOnlyDots = false;
  lateRead: LateRead | undefined;
  /** Its client has given up writing the file: see `DISCARD_XATTR`. */
  isDiscarded = false;
  /** A rename into its directory replaces no file: see `NO_REPLACE_XATTR`. */
  replacesNothing = false;
  /** Whether its file takes writes that the client may have split, from the first such write on. */
  wholeCheck: Promise<void> | "passed" | undefined;
  /** In 9P2000: the symbolic link by which `node` was reached. */
  link: unknown;

  constructor(
    readonly node: unknown,
    readonly root: unknown,
    readonly user: User,
    readonly account: Account,
  ) {}

  /** The node whose name the client walked to, and so the one to remove or rename. */
  get named(): unknown {
    return this.link ?? this.node;
  }

  get isOpen(): boolean {
    return this.use.kind === "open";
  }

  /** The open file, or EBADF; `wanted` is what is about to be done to it. */
  opened(wanted: "read" | "write"): OpenUse {
    const use = this.use;
    if (use.kind !== "open") {
      if (wanted === "read" && this.pending.size > 0) throw NOT_OPEN_YET;
      throw new NineError("EBADF", `A ${wanted} on a fid that is not open: open it first`);
    }
    if (wanted === "read" ? !canRead(use.flags) : !canWrite(use.flags)) {
      throw new NineError(
        "EBADF",
        `A ${wanted} on a fid that is not open for it: flags are 0${use.flags.toString(8)}`,
      );
    }
    return use;
  }

  /** The handle of the open file, undefined where it is not open. */
  get handle(): unknown {
    return this.use.kind === "open" ? this.use.handle : undefined;
  }

  /** Throws where the fid stands for an extended attribute instead of a file. */
  asFile(): this {
    if (this.use.kind !== "idle" && this.use.kind !== "open") {
      throw new NineError(
        "EBADF",
        "The fid stands for an extended attribute: only read, write and clunk are for it",
      );
    }
    return this;
  }

  /** Throws where the fid is open or stands for an extended attribute: it cannot be opened then. */
  asClosedFile(): this {
    if (this.isOpen) {
      throw new NineError("EBADF", "The fid is open already: clone it by a walk without names");
    }
    return this.asFile();
  }
}

/** A new listing, which starts at the first entry. */
export function listing(): Listing {
  return { offset: 0, cookie: 0, end: 0 };
}

export function isDirectory(qid: { type: number }): boolean {
  return (qid.type & Qt.DIR) !== 0;
}
