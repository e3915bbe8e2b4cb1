import { O, type Qid, Qt } from "../../qid.ts";
import { NineError } from "../../../os/mod.ts";
import type { LockRequest } from "../../server/file_server.ts";

/** The state of an open file whose connection has ended. */
export interface WasOpen {
  readonly qid: Qid;
  readonly flags: number;
  /** Locks as they were taken and given back, in order. */
  readonly locks: readonly LockRequest[];
}

/** The flags and locks with which to reopen the file on a new fid. */
export interface Reopening {
  readonly flags: number;
  readonly locks: readonly LockRequest[];
}

/** Plans the reopening of a file. Throws EIO, for that file alone, if it is impossible. */
export function reopening({ qid, flags, locks }: WasOpen): Reopening {
  if (qid.version === 0 && !(qid.type & Qt.DIR)) {
    throw new NineError(
      "EIO",
      "The connection was lost: what a stream or control file said meanwhile is lost too, open it again",
    );
  }
  // Creating and truncating must not be repeated.
  return { flags: flags & ~(O.CREAT | O.EXCL | O.TRUNC), locks };
}

/** Records a lock or unlock, and drops the records that it covers. */
export function withLock(locks: readonly LockRequest[], next: LockRequest): LockRequest[] {
  const rest = locks.filter((lock) => !isCovered(lock, next));
  return next.type === "unlock" && rest.length === 0 ? [] : [...rest, { ...next, waits: false }];
}

function isCovered(lock: LockRequest, by: LockRequest): boolean {
  const end = ({ start, length }: LockRequest) => length === 0 ? Infinity : start + length;
  return lock.procId === by.procId && lock.clientId === by.clientId && lock.start >= by.start &&
    end(lock) <= end(by);
}
