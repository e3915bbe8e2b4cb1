/**
 * 9pfuse passes no locks on, so its programs would write a database in the middle of another client's transaction. Such a file
 * cannot be opened for writing. SQLite then opens it for reading only.
 */
import { Errno, errnoOf, NineError } from "../../../../os/mod.ts";
import { looksStored } from "../../../looks_computed.ts";
import { O, Qt } from "../../../qid.ts";
import type { Fid } from "../../fid.ts";
import type { MaybePromise } from "../../file_server.ts";
import { FLOCK_OWNER } from "../../locks/holder.ts";
import { LockType, type OutsideLocks } from "../../locks/lock_table.ts";
import type { SessionRequest } from "../../session.ts";

const WHOLE_FILE = { type: "write", start: 0, length: 0, procId: 0, clientId: "9pfuse" } as const;

/**
 * Runs `open`, or throws EBUSY while another client or program holds a byte-range lock on the fid's file. flock(2) does not count.
 * If the check finds that another file has taken the name, a truncating open goes to that file, through `openOther`.
 */
export async function openUnlessLocked<T>(
  fid: Fid,
  flags: number,
  request: SessionRequest,
  open: () => MaybePromise<T>,
  openOther: (node: unknown) => MaybePromise<T>,
): Promise<T> {
  const { server, engine } = request.session;
  const { node } = fid;
  const qid = server.qid(node);
  // Opening any other file may have an effect.
  const isStoredFile = looksStored(qid) && !(qid.type & (Qt.DIR | Qt.SYMLINK | Qt.EXCL));
  if (engine.locks.hasByteRange(qid.path) || isStoredFile && await isLockedAtServer(fid, flags, request)) {
    throw new NineError(
      "EBUSY",
      "Another program has locked the file, and 9pfuse cannot take locks: wait for that program, or mount without --with",
    );
  }
  if (!isStoredFile || !(flags & O.TRUNC) || node === fid.root) return await open();
  // A cache of another node's files notices a replacement only once. After the check, `open` would reach the old file.
  const current = await server.walk(server.parent(node), server.name(node), request);
  return await (server.qid(current).path === qid.path ? open() : openOther(current));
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
    // A cache of another node's files reports a replaced or removed file only once.
    if (errnoOf(thrown) === Errno.ESTALE || errnoOf(thrown) === Errno.ENOENT) throw thrown;
    // The file may be write-only, or its server without locks. The client's own open reports any other error.
    return false;
  }
}

function outsideHolder(outside: OutsideLocks, fid: Fid): string | undefined {
  const owner = { session: fid, procId: 0, clientId: WHOLE_FILE.clientId };
  return outside.conflict({ type: LockType.WRITE, start: 0, end: Infinity, owner, through: fid })?.owner
    .clientId;
}
