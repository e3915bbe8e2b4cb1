import type { U64 } from "../../qid.ts";
import { openNode } from "../dialects/opening.ts";
import type { Engine } from "../engine.ts";
import {
  type FileLocks,
  type LockRequest,
  type MaybePromise,
  type RequestContext,
  then,
} from "../file_server.ts";
import { type Lock, LockType } from "../locks/lock_table.ts";
import type { Calls } from "./calls.ts";
import { always } from "../../../lib/async/maybe_promise.ts";
import type { LateRead } from "../late_read.ts";

/** The handle of a direct session: what an open fid is to a 9P session. */
export interface OpenFile {
  readonly node: object;
  /** The file server's own. */
  readonly handle: unknown;
  /** Its qid.path at open, by which it is locked. */
  readonly file: U64;
  /** The file's claim for exclusive use. */
  readonly exclusive: U64 | undefined;
  lateRead?: LateRead | undefined;
}

/** The open files of a direct session. Exclusive use and locks hold between it and all other sessions of the engine. */
export class OpenFiles {
  readonly #all = new Set<OpenFile>();
  /** Goes into the client id of locks, as another server sees all our clients as one. 9P sessions use their number. */
  readonly #name = crypto.randomUUID();

  constructor(readonly engine: Engine, readonly calls: Calls) {}

  open(node: object, flags: number, call: RequestContext): MaybePromise<OpenFile> {
    return then(
      openNode(this.engine, node, flags, call),
      ({ handle, exclusive }) => this.#add(node, handle, exclusive),
    );
  }

  /** A file that was just made. It is not for exclusive use, which no caller can ask for. */
  made(node: object, handle: unknown): OpenFile {
    return this.#add(node, handle, undefined);
  }

  /** After the calls on it have ended. */
  close(open: OpenFile, call: RequestContext): MaybePromise<void> {
    if (!this.#all.delete(open)) return;
    const { engine } = this;
    const drop = () => engine.server.drop?.(open.node);
    return then(this.calls.interrupt(open), () => {
      engine.unclaim(open.exclusive);
      engine.locks.releaseThrough(open.file, open);
      return always(() => engine.server.close?.(open.node, open.handle, call), drop);
    });
  }

  /** Never throws. */
  async closeAll(call: RequestContext): Promise<void> {
    await Promise.all([...this.#all].map(async (open) => {
      try {
        await this.close(open, call);
      } catch (thrown) {
        this.engine.reportQuiet(thrown);
      }
    }));
  }

  /** These never wait: the caller retries a lock that is held. */
  locks(open: OpenFile): FileLocks {
    const { server, locks } = this.engine;
    const own = server.locks?.(open.node, open.handle, () => locks.isLocked(open.file));
    const elsewhere = own?.outside ? undefined : own;
    const lockOf = (wanted: LockRequest): Lock => ({ ...this.#lockOf(open, wanted), outside: own?.outside });
    const named = (lock: LockRequest) => ({
      ...lock,
      waits: false,
      clientId: `${this.#name}:${lock.clientId}`,
    });
    const run = async <T>(
      request: string,
      by: RequestContext,
      act: (call: RequestContext) => MaybePromise<T>,
    ) => await this.calls.run({ request, node: open.node, open }, by, act);
    return {
      lock: (wanted, by) =>
        run("Tlock", by, (call) => {
          if (elsewhere) {
            const isLock = wanted.type !== "unlock";
            if (isLock && locks.reserved(open.file, lockOf(wanted))) return false;
            return then(elsewhere.lock(named(wanted), call), (isTaken) => {
              if (isTaken && isLock) locks.takenElsewhere(open.file, lockOf(wanted));
              return isTaken;
            });
          }
          if (wanted.type !== "unlock") return locks.take(open.file, lockOf(wanted));
          locks.release(open.file, lockOf(wanted));
          return true;
        }),
      getlock: (wanted, by) =>
        run("Tgetlock", by, (call) => {
          if (elsewhere) return elsewhere.getlock(named(wanted), call);
          const held = locks.conflict(open.file, lockOf(wanted));
          return held && requestOf(held);
        }),
    };
  }

  #add(node: object, handle: unknown, exclusive: U64 | undefined): OpenFile {
    const { server } = this.engine;
    const open = { node, handle, exclusive, file: server.qid(node).path };
    server.hold?.(node);
    this.#all.add(open);
    return open;
  }

  #lockOf(through: OpenFile, { type, start, length, procId, clientId }: LockRequest): Lock {
    return {
      type: type === "read" ? LockType.READ : LockType.WRITE,
      start,
      end: length === 0 ? Infinity : start + length,
      owner: { session: this, procId, clientId },
      through,
    };
  }
}

function requestOf({ type, start, end, owner: { procId, clientId } }: Lock): LockRequest {
  const length = end === Infinity ? 0 : end - start;
  return { type: type === LockType.READ ? "read" : "write", start, length, procId, clientId };
}
