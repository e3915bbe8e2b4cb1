/**
 * 9pfuse passes no locks on, so its programs would write a database in the middle of another client's transaction. Such a file
 * cannot be opened for writing. SQLite then opens it for reading only.
 */
import { Errno, errnoOf, NineError } from "../../../../os/mod.ts";
import { looksStored } from "../../../looks_computed.ts";
import { O, Qt } from "../../../qid.ts";
import type { Fid } from "../../fid.ts";
import { FLOCK_OWNER } from "../../locks/holder.ts";
import { LockType, type OutsideLocks } from "../../locks/lock_table.ts";
import type { SessionRequest } from "../../session.ts";

const WHOLE_FILE = { type: "write", start: 0, length: 0, procId: 0, clientId: "9pfuse" } as const;

/** Throws EBUSY while another client or program holds a byte-range lock on the fid's file. flock(2) does not count. */
export async function checkNotLocked(fid: Fid, flags: number, request: SessionRequest): Promise<void> {
  const qid = request.session.server.qid(fid.node);
  // Opening any other file may have an effect.
  const isStoredFile = looksStored(qid) && !(qid.type & (Qt.DIR | Qt.SYMLINK | Qt.EXCL));
  if (
    !request.session.engine.locks.hasByteRange(qid.path) &&
    !(isStoredFile && await isLockedAtServer(fid, flags, request))
  ) {
    return;
  }
  throw new NineError(
    "EBUSY",
    "Another program has locked the file, and 9pfuse cannot take locks: wait for that program, or mount without --with",
  );
}

/** Asks through an open file of its own, since the client's open may truncate. */
async function isLockedAtServer(fid: Fid, flags: number, request: SessionRequest): Promise<boolean> {
  const { server } = request.session;
  if (!server.locks || !server.open) return false;
  try {
    // Like the client's open, which truncates the file that has the name now.
    const needsSameFile = request.needsSameFile && !(flags & O.TRUNC);
    const { user, signal, session } = request;
    const call = { user, signal, session, needsSameFile };
    const handle = await server.open(fid.node, O.RDONLY, call);
    try {
      const locks = server.locks(fid.node, handle);
      const clientId = locks?.outside
        ? outsideHolder(locks.outside, fid)
        : (await locks?.getlock(WHOLE_FILE, request))?.clientId;
      return clientId !== undefined && !FLOCK_OWNER.test(clientId);
    } finally {
      await server.close?.(fid.node, handle, request);
    }
  } catch (thrown) {
    // A cache of another node's files reports a replaced file only once.
    if (errnoOf(thrown) === Errno.ESTALE) throw thrown;
    // The file may be write-only, or its server without locks. The client's own open reports any other error.
    return false;
  }
}

function outsideHolder(outside: OutsideLocks, fid: Fid): string | undefined {
  const owner = { session: fid, procId: 0, clientId: WHOLE_FILE.clientId };
  return outside.conflict({ type: LockType.WRITE, start: 0, end: Infinity, owner, through: fid })?.owner
    .clientId;
}
