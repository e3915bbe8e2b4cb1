/** The requests of 9P2000.L for byte-range locks, as fcntl(2) has them. flock(2) arrives as a lock of the whole file. */
import type { U64 } from "../../qid.ts";
import { NineError } from "../../../os/mod.ts";
import type { Message } from "../../wire/messages.ts";
import type { Fid } from "../fid.ts";
import { type FileLocks, type LockRequest, type MaybePromise, then, type User } from "../file_server.ts";
import type { Handlers, Session } from "../session.ts";
import { GAP_PROBE, holderOf, lastingOwner } from "../locks/holder.ts";
import { type Lock, type LockRange, LockType, type OutsideLocks } from "../locks/lock_table.ts";
import { pathOf, type Request } from "../request.ts";

/** P9_LOCK_* of Rlock. */
const LockStatus = { SUCCESS: 0, BLOCKED: 1 };
/** P9_LOCK_FLAGS_BLOCK: the client wants to wait. */
const BLOCK = 1;
/** Requests of one session that may wait for locks: the one that gives a lock back must always find room. */
const WAITING_MAX = 256;
/** How often a server is asked again that does not wait itself. */
const POLL_MS = 250;
const NAMES = ["read", "write", "unlock"] as const;

type LockMessage = Message<"Tlock"> | Message<"Tgetlock">;

/** The part of a client id that `requestOf` has added. */
const SESSION_PREFIX = /^\d+:/;

const paths = new WeakMap<Fid, string>();

export const linuxLocks: Handlers<"Tlock" | "Tgetlock"> = {
  Tlock(session, message, request) {
    const fid = session.fid(message.fid, request).asFile();
    const { locks } = session.engine;
    // Any open will do: Linux sends flock(2), which asks for no mode, like fcntl(2), whose mode it has checked.
    if (fid.use.kind !== "open") {
      throw new NineError("EBADF", "A lock on a fid that is not open: open it first");
    }
    const type = typeOf(message);
    const waits = (message.flags & BLOCK) !== 0 && type !== LockType.UNLOCK;
    const { file, handle } = fid.use;
    const elsewhere = session.server.locks?.(fid.node, handle, () => locks.isLocked(file));
    if (elsewhere && !elsewhere.outside) {
      const asked = type === LockType.UNLOCK
        ? unlockElsewhere(session, file, elsewhere, message, request)
        : lockElsewhere(session, fid, elsewhere, message, waits, request);
      return session.during(fid, request, asked);
    }
    if (type === LockType.UNLOCK) {
      locks.release(file, lockRange(session, message, fid.user));
      return request.reply("Rlock", { status: LockStatus.SUCCESS });
    }
    const outsidePath = elsewhere?.outside && recordedPath(session, fid);
    const lock = { ...lockOf(session, message, type, fid, elsewhere?.outside), outsidePath };
    session.engine.grace?.checkNotBroken(file, lock);
    if (waits) return session.during(fid, request, waitForLock(session, file, lock, request));
    const status = locks.take(file, lock) ? LockStatus.SUCCESS : LockStatus.BLOCKED;
    request.reply("Rlock", { status });
  },

  Tgetlock(session, message, request) {
    const fid = session.fid(message.fid, request).asFile();
    const type = typeOf(message);
    const elsewhere = fid.use.kind === "open" ? session.server.locks?.(fid.node, fid.use.handle) : undefined;
    if (!elsewhere || elsewhere.outside) {
      const getattr = () => session.server.getattr(fid.node, fid.handle, request);
      const answered = then(
        !message.clientId.endsWith(GAP_PROBE) &&
          session.engine.grace?.isUnchanged(fileOf(session, fid), getattr),
        (isUnchanged) => {
          if (!request.dropped) {
            replyConflict(conflictOf(session, message, type, fid, elsewhere, isUnchanged), message, request);
          }
        },
      );
      return session.during(fid, request, answered);
    }
    const asked = elsewhere.getlock(requestOf(session, message), request);
    return session.during(
      fid,
      request,
      asked.then((held) =>
        replyConflict(
          held
            ? { ...held, type: NAMES.indexOf(held.type), clientId: held.clientId.replace(SESSION_PREFIX, "") }
            : conflictOf(session, message, type, fid, elsewhere),
          message,
          request,
        )
      ),
    );
  },
};

/** Undefined for an engine that records no locks. */
function recordedPath({ engine, server }: Session, fid: Fid): string | undefined {
  return engine.grace && paths.getOrInsertComputed(fid, () => pathOf(server, fid.node, []));
}

function typeOf({ type }: LockMessage): LockType {
  const known = Object.values(LockType).find((one) => one === type);
  if (known !== undefined) return known;
  throw new NineError("EINVAL", `Lock type ${type}: known are 0 (read), 1 (write) and 2 (unlock)`);
}

/** Answers when the lock is taken, or BLOCKED after a while, on which the client asks again (rule R41). */
function waitForLock(session: Session, file: U64, lock: Lock, request: Request): MaybePromise<void> {
  const { locks, lockWaitMs } = session.engine;
  const { promise, resolve, reject } = Promise.withResolvers<void>();
  let isSettled = false;
  const settle = (failure?: unknown) => {
    isSettled = true;
    // Here and not in a later turn: a flush that comes next must find that the lock was taken.
    if (failure === undefined) request.reply("Rlock", { status: LockStatus.SUCCESS });
    else reject(failure);
    resolve();
  };
  const isWaiting = session.lockWaits < WAITING_MAX && locks.wait(file, lock, settle);
  if (isSettled) return promise;
  if (!isWaiting) return request.reply("Rlock", { status: LockStatus.BLOCKED });
  session.lockWaits++;
  const timer = setTimeout(() => {
    locks.leave(file, settle, true);
    request.reply("Rlock", { status: LockStatus.BLOCKED });
    resolve();
  }, lockWaitMs);
  const polling = lock.outside && setInterval(() => locks.retry(file), POLL_MS);
  // Answered, flushed, or its fid or its session has gone.
  request.onDone(() => {
    session.lockWaits--;
    clearTimeout(timer);
    clearInterval(polling);
    locks.leave(file, settle, false);
    resolve();
  });
  return promise;
}

/** The same where another server keeps the locks, which may be one that answers BLOCKED at once. */
async function lockElsewhere(
  session: Session,
  fid: Fid,
  locks: FileLocks,
  message: Message<"Tlock">,
  waits: boolean,
  request: Request,
): Promise<void> {
  const { engine } = session;
  const file = fileOf(session, fid);
  const type = message.type as Lock["type"];
  const path = recordedPath(session, fid);
  const lock = { ...lockOf(session, message, type, fid, undefined), path };
  engine.grace?.checkNotBroken(file, lock);
  const mayWait = waits && session.lockWaits < WAITING_MAX;
  if (mayWait) {
    session.lockWaits++;
    request.onDone(() => session.lockWaits--);
  }
  const wanted = { ...requestOf(session, message), waits: mayWait };
  const until = performance.now() + engine.lockWaitMs;
  while (engine.locks.reserved(file, lock) || !await locks.lock(wanted, request)) {
    if (!mayWait || performance.now() >= until) {
      return request.reply("Rlock", { status: LockStatus.BLOCKED });
    }
    await new Promise((wake) => setTimeout(wake, POLL_MS));
    // Flushed, or its fid or its session has gone.
    if (request.dropped) return;
  }
  if (!request.dropped) engine.locks.takenElsewhere(file, lock);
  request.reply("Rlock", { status: LockStatus.SUCCESS });
}

async function unlockElsewhere(
  session: Session,
  file: U64,
  locks: FileLocks,
  message: Message<"Tlock">,
  request: Request,
): Promise<void> {
  const isDone = await locks.lock({ ...requestOf(session, message), waits: false }, request);
  if (isDone) session.engine.locks.release(file, lockRange(session, message, request.user));
  request.reply("Rlock", { status: isDone ? LockStatus.SUCCESS : LockStatus.BLOCKED });
}

/** The other server sees all our clients as one, so the session goes into the client id. */
function requestOf(session: Session, { type, start, length, procId, clientId }: LockMessage): LockRequest {
  return { type: NAMES[type], start, length, procId, clientId: `${session.id}:${clientId}` };
}

function conflictOf(
  session: Session,
  message: LockMessage,
  wanted: LockType,
  fid: Fid,
  elsewhere: FileLocks | undefined,
  isUnchanged = false,
): Conflict | undefined {
  const { locks } = session.engine;
  const file = fileOf(session, fid);
  const conflict = (type: Lock["type"]) => {
    const lock = lockOf(session, message, type, fid, elsewhere?.outside);
    return elsewhere && !elsewhere.outside
      ? locks.reserved(file, lock)
      : locks.conflict(file, lock, isUnchanged);
  };
  const held = wanted !== LockType.UNLOCK
    ? conflict(wanted)
    // Linux has forgotten by now which lock its process asked about. One for writing is in the way of both.
    : conflict(LockType.READ) ?? conflict(LockType.WRITE);
  if (!held) return undefined;
  const { type, start, end, owner } = held;
  return { type, start, length: end === Infinity ? 0 : end - start, ...owner };
}

type Conflict = Pick<Message<"Rgetlock">, "type" | "start" | "length" | "procId" | "clientId">;

function replyConflict(conflict: Conflict | undefined, asked: LockMessage, request: Request): void {
  const { type, start, length, procId, clientId } = conflict ?? { ...asked, type: LockType.UNLOCK };
  request.reply("Rgetlock", { type, start, length, procId, clientId });
}

function fileOf(session: Session, fid: Fid): U64 {
  return fid.use.kind === "open" ? fid.use.file : session.server.qid(fid.node).path;
}

function lockRange(
  session: Session,
  { start, length, procId, clientId }: LockMessage,
  user: User,
): LockRange & Pick<Lock, "isRelayed"> {
  const end = length === 0 ? Infinity : start + length;
  const holder = session.engine.grace && holderOf(clientId);
  if (!holder) return { start, end, owner: { session, procId, clientId } };
  return { start, end, owner: lastingOwner(user.name, procId, holder), isRelayed: holder.isRelayed };
}

function lockOf(
  session: Session,
  message: LockMessage,
  type: Lock["type"],
  fid: Fid,
  outside: OutsideLocks | undefined,
): Lock {
  return { type, ...lockRange(session, message, fid.user), through: fid, outside };
}
