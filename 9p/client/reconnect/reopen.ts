import { O, type Qid, Qt } from "../../qid.ts";
import { NineError } from "../../../os/mod.ts";
import type { LockRequest } from "../../server/file_server.ts";

/** The state of an open file whose connection has ended. */
export interface WasOpen {
  readonly qid: Qid;
  readonly flags: number;
  /** The locks that it holds. */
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

/** The locks that are held after a lock or unlock. None overlaps another of its owner, so they can be taken in any order. */
export function withLock(locks: readonly LockRequest[], next: LockRequest): LockRequest[] {
  const rest = locks.flatMap((lock) => outside(lock, next));
  return next.type === "unlock" ? rest : [...rest, { ...next, waits: false }];
}

/** The parts of `lock` that `next` leaves as they are. */
function outside(lock: LockRequest, next: LockRequest): LockRequest[] {
  if (lock.procId !== next.procId || lock.clientId !== next.clientId) return [lock];
  const end = ({ start, length }: LockRequest) => length === 0 ? Infinity : start + length;
  return [[lock.start, Math.min(end(lock), next.start)], [Math.max(lock.start, end(next)), end(lock)]]
    .filter(([from, to]) => from < to)
    .map(([from, to]) => ({ ...lock, start: from, length: to === Infinity ? 0 : to - from }));
}
