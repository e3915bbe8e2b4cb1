/** Opens files and binds them to fids, for the handlers of all dialects. */
import { attempt } from "../../../lib/async/maybe_promise.ts";
import { Errno, NineError } from "../../../os/mod.ts";
import { canWrite, O, Qt } from "../../qid.ts";
import { IOHDRSZ } from "../../wire/codec.ts";
import type { Body } from "../../wire/messages.ts";
import type { Engine } from "../engine.ts";
import { type Fid, listing, type OpenUse } from "../fid.ts";
import { type MaybePromise, type RequestContext, then } from "../file_server.ts";
import type { Request } from "../request.ts";
import type { Session } from "../session.ts";

/** An open file that is not yet bound to a fid. */
export interface Opened {
  readonly node: unknown;
  readonly handle: unknown;
  readonly flags: number;
  /** The claim on an exclusive-use file. */
  readonly exclusive: OpenUse["exclusive"];
}

/** Wraps a file that was just created, and claims it if it is for exclusive use. */
export function openedAsMade(
  session: Session,
  { node, handle }: { node: unknown; handle: unknown },
  flags: number,
  request: Request,
): MaybePromise<Opened> {
  try {
    return { node, handle, flags, exclusive: session.engine.claim(session.server.qid(node)) };
  } catch (thrown) {
    return then(session.server.close?.(node, handle, request), () => {
      throw thrown;
    });
  }
}

/** Points a directory's fid to the file that was opened in it, as 9P's create requires. */
export function becomeFile(
  session: Session,
  number: number,
  fid: Fid,
  opened: Opened,
  removeOnClose: boolean,
  request: Request,
): MaybePromise<void> {
  const { server } = session;
  try {
    const next = session.rebind(number, fid, opened.node, request);
    next.use = useOf(session, opened, removeOnClose);
  } catch (thrown) {
    // Nobody will ever clunk it, as its client has gone meanwhile.
    const remove = () => removeOnClose ? server.remove?.(opened.node, request) : undefined;
    return then(then(closeOpened(session, opened, request), remove), () => {
      throw thrown;
    });
  }
}

/** Opens the fid's file. The caller sends the reply. */
export function openFid(
  session: Session,
  fid: Fid,
  flags: number,
  removeOnClose: boolean,
  request: Request,
): MaybePromise<Body<"Ropen">> {
  const opened = then(openNode(session.engine, fid.asClosedFile().node, flags, request), (opened) => {
    // Somebody may have opened or clunked the fid while the server was at it.
    if (fid.isOpen) {
      return then(closeOpened(session, opened, request), () => {
        throw new NineError("EBADF", "The fid was opened twice at once");
      });
    }
    fid.use = useOf(session, opened, removeOnClose);
    return { qid: session.server.qid(fid.node), iounit: session.msize - IOHDRSZ };
  });
  return session.during(fid, request, opened);
}

/** Opens a file as its type allows. An exclusive-use file is claimed first, as opening it may truncate it. */
export function openNode(
  engine: Engine,
  node: unknown,
  flags: number,
  call: RequestContext,
): MaybePromise<Opened> {
  const { server } = engine;
  const qid = server.qid(node);
  if (qid.type & Qt.SYMLINK) {
    throw new NineError("ELOOP", "A symbolic link cannot be opened: read where it leads");
  }
  const effectiveFlags = qid.type & Qt.APPEND ? (flags | O.APPEND) & ~O.TRUNC : flags;
  const exclusive = engine.claim(qid);
  const opened = (handle: unknown): Opened => ({ node, handle, flags: effectiveFlags, exclusive });
  const failed = (thrown: unknown): never => {
    engine.unclaim(exclusive);
    throw thrown;
  };
  return attempt(() => server.open?.(node, effectiveFlags, call), opened, failed);
}

/** Undoes an open whose file could not be bound to a fid. */
export function closeOpened(
  session: Session,
  { node, handle, exclusive }: Opened,
  request: Request,
): MaybePromise<void> {
  session.engine.unclaim(exclusive);
  return session.server.close?.(node, handle, request);
}

/** The state that a fid keeps for an open file. It counts as a writer until the engine closes the fid. */
export function useOf(session: Session, opened: Opened, removeOnClose: boolean): OpenUse {
  const { node, handle, flags, exclusive } = opened;
  const file = session.server.qid(node).path;
  if (canWrite(flags)) session.engine.countWriter(file, 1);
  return { kind: "open", handle, flags, removeOnClose, exclusive, file, list: listing() };
}

/** Whether the error is EEXIST. */
export function isExists(thrown: unknown): boolean {
  return thrown instanceof NineError && thrown.errno === Errno.EEXIST;
}
