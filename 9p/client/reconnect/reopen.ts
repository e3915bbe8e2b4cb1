import { O, type Qid, Qt } from "../../qid.ts";
import { NineError } from "../../../os/mod.ts";
import type { LockRequest } from "../../server/file_server.ts";

/** What is known of an open file, which ended with its connection. */
export interface WasOpen {
  readonly qid: Qid;
  readonly flags: number;
  /** Locks as they were taken and given back, in order. */
  readonly locks: readonly LockRequest[];
}

/** What is to be done to have the file open again, on a new fid of it. */
export interface Reopening {
  readonly flags: number;
  readonly locks: readonly LockRequest[];
}

/** How an open file comes back. Throws EIO where it cannot, for that file alone. */
export function reopening({ qid, flags, locks }: WasOpen): Reopening {
  if (qid.version === 0 && !(qid.type & Qt.DIR)) {
    throw new NineError(
      "EIO",
      "The connection was lost: what a stream or control file said meanwhile is lost too, open it again",
    );
  }
  // It was made and emptied once.
  return { flags: flags & ~(O.CREAT | O.EXCL | O.TRUNC), locks };
}

/** One more lock that was taken or given back. What it replaces as a whole is forgotten. */
export function withLock(locks: readonly LockRequest[], next: LockRequest): LockRequest[] {
  const rest = locks.filter((lock) => !isCovered(lock, next));
  return next.type === "unlock" && rest.length === 0 ? [] : [...rest, { ...next, waits: false }];
}

function isCovered(lock: LockRequest, by: LockRequest): boolean {
  const end = ({ start, length }: LockRequest) => length === 0 ? Infinity : start + length;
  return lock.procId === by.procId && lock.clientId === by.clientId && lock.start >= by.start &&
    end(lock) <= end(by);
}
