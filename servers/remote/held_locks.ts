import {
  canRead,
  type FileLocks,
  GAP_PROBE,
  holderOf,
  isOfCheckingMount,
  type LockRequest,
  newMark,
  NineError,
  O,
  type RemoteFile,
  type RequestContext,
  withLock,
} from "../../9p/mod.ts";
import { orAborted } from "../../lib/async/or_aborted.ts";
import { pause } from "../../lib/async/pause.ts";
import { backOffMs } from "../../os/mod.ts";
import { type Handle, isTransient } from "./handle.ts";
import type { Link } from "./link.ts";
import type { Requester } from "./requester.ts";

/** How long to wait for a lock that the previous connection may still hold. */
const LOCK_WAIT_MS = 1000;
/** The pauses between attempts while the server is there, but the node behind it is not. */
const RETRY = { firstMs: 200, lastMs: 3000 };
/** Further locks end with the server's grace period. */
const UNRELEASED_MAX = 10_000;
/** A client id that holds no lock. */
const ASKER = "probe";

/** What `HeldLocks` needs of `OpenFiles`. */
interface Files {
  use<T>(handle: Handle, signal: AbortSignal, action: (file: RemoteFile) => Promise<T>): Promise<T>;
  /** One attempt to reopen the file, with its locks. */
  reopen(handle: Handle): Promise<void>;
  onTaken(handle: Handle): void;
}

/** Locks that have ended here without the server's knowledge. */
interface Unreleased {
  readonly handle: Handle;
  readonly locks: readonly LockRequest[];
  releasing?: Promise<void> | undefined;
}

/**
 * The locks of a link's open files. A node keeps them through a lost connection: see 9p/server/locks/lock_grace.ts. So on each new
 * connection, those that are still held are taken again, and those that have ended meanwhile are released.
 */
export class HeldLocks {
  readonly #link: Link;
  /** The open files that have had locks. For a mount that checks its locks, each has the session of that mount. */
  readonly #handles = new Map<Handle, { readonly session: object | undefined } | undefined>();
  readonly #unreleased = new Set<Unreleased>();
  #mark: string | undefined;
  /** Ends the pause of the running `#recover`. */
  #recovering: AbortController | undefined;

  constructor(readonly requester: Requester, readonly files: Files) {
    this.#link = requester.link;
    this.#link.onConnected = () => void this.#recover();
    requester.admit = (call) => this.admit(call);
  }

  get hasUnreleased(): boolean {
    return this.#unreleased.size > 0;
  }

  of(handle: Handle): FileLocks {
    return {
      lock: (lock, call) => {
        if (lock.type === "unlock") return this.#unlock(handle, this.#marked(lock), call.signal);
        this.#handles.set(handle, isOfCheckingMount(lock.clientId) ? { session: call.session } : undefined);
        return this.#lock(handle, this.#marked(lock), call.signal);
      },
      getlock: async (lock, { signal }) => {
        if (handle.doubt) handle.doubt = "known";
        const held = await this.files.use(handle, signal, (file) => file.getlock(this.#marked(lock), signal));
        if (lock.clientId.endsWith(GAP_PROBE) && this.#handles.get(handle) && hasNewGap(handle)) {
          handle.gapsReported = handle.gaps;
          return { ...lock, clientId: GAP_PROBE };
        }
        const mark = this.#mark;
        return mark && held?.clientId.startsWith(mark)
          ? { ...held, clientId: held.clientId.slice(mark.length) }
          : held;
      },
    };
  }

  /**
   * Call it before a change is sent. If the caller is a mount whose locks did not come back with the connection, or only after a
   * gap, it throws ENOLCK until that mount has asked about them: only the mount knows whether the change is their holder's.
   */
  admit({ session, signal }: RequestContext): Promise<void> | undefined {
    if (this.#handles.size === 0) return undefined;
    const doubtful = this.#handles.entries().flatMap(([handle, mount]) => {
      const isOwn = mount !== undefined && mount.session === session;
      return isOwn && (isDisconnected(handle) || hasNewGap(handle)) && handle.doubt !== "known"
        ? [handle]
        : [];
    }).toArray();
    if (doubtful.length === 0) return undefined;
    // The mount may learn of a gap while this change waits, but it has sent the change without that knowledge.
    const reported = doubtful.map(({ gapsReported }) => gapsReported);
    return (async () => {
      await this.#link.life(signal);
      await orAborted(Promise.allSettled(doubtful.map((handle) => this.files.reopen(handle))), signal);
      const lost = doubtful.filter((handle) => this.#handles.has(handle) && isDisconnected(handle));
      if (lost.length === 0 && doubtful.every(({ gaps }, i) => gaps === reported[i])) return;
      for (const handle of lost) handle.doubt ??= "reported";
      throw new NineError(
        "ENOLCK",
        `The connection to ${this.#link.name} was lost, and a lock may have been lost with it`,
      );
    })();
  }

  /** Takes locks again through a reopened file, or throws EIO. Returns whether the server says that no other holder has changed the file. */
  async retake(handle: Handle, file: RemoteFile): Promise<boolean> {
    const { locks } = handle;
    if (locks.length === 0) return false;
    const isOwn = async (asker: string) =>
      await conflictOf(file, { ...locks[0], type: "write" }, asker) === "own";
    const hadGap = this.#link.reclaimsLocks && !await isOwn(GAP_PROBE);
    if (hadGap) handle.gaps = (handle.gaps ?? 0) + 1;
    let wasKept = await isOwn(ASKER);
    for (const lock of locks) {
      const isTaken = await unlessRefused(file, file.lock(lock));
      if (isTaken) continue;
      wasKept = false;
      if (isTaken === false) {
        // A server that does not know the owner again may still hold the lock for the previous connection.
        const again = { ...lock, waits: await conflictOf(file, lock, ASKER) !== "other" };
        if (await unlessRefused(file, file.lock(again, AbortSignal.timeout(LOCK_WAIT_MS)))) continue;
      }
      throw new NineError(
        "EIO",
        `The connection to ${this.#link.name} was lost, and somebody else has locked the file meanwhile: open it again`,
      );
    }
    return wasKept;
  }

  closing(handle: Handle): void {
    this.#handles.delete(handle);
  }

  /** Call it for a file that the server did not see closed, and that will not be reopened. */
  releaseLater(handle: Handle): void {
    if (handle.isReleased) return;
    handle.isReleased = true;
    const { locks, unansweredLock, place } = handle;
    const isHeldStill = (lock: LockRequest) =>
      this.#handles.keys().some((other) =>
        other.place === place && other.failure === undefined &&
        other.locks.some((held) => isSameOwner(held, lock))
      );
    this.#addUnreleased(
      handle,
      [...locks, ...unansweredLock ? [unansweredLock] : []].filter((lock) => !isHeldStill(lock)),
    );
  }

  async #lock(handle: Handle, lock: LockRequest, signal: AbortSignal): Promise<boolean> {
    try {
      const isTaken = await this.files.use(handle, signal, async (file) => {
        // Later, such an unlock would end this lock.
        for (const earlier of this.#unreleased) {
          if (earlier.locks.some((one) => isSameOwner(one, lock))) await this.#release(earlier);
        }
        handle.unansweredLock = lock;
        return await file.lock(lock, signal);
      });
      handle.unansweredLock = undefined;
      if (!isTaken) return false;
      handle.locks = withLock(handle.locks, lock);
      this.files.onTaken(handle);
      return true;
    } finally {
      // The caller never learned that it got the lock.
      if (signal.aborted) handle.file.lock({ ...lock, type: "unlock" }).catch(() => {});
    }
  }

  async #unlock(handle: Handle, lock: LockRequest, signal: AbortSignal): Promise<boolean> {
    try {
      if (!await this.files.use(handle, signal, (file) => file.lock(lock, signal))) return false;
    } catch (thrown) {
      // The lock is gone. After a failed unlock, SQLite would believe that it still has it, and go on with its cache.
      if (thrown === handle.failure) return true;
      if (!handle.life.client.end) throw thrown;
      this.#addUnreleased(handle, [lock]);
    }
    handle.locks = withLock(handle.locks, lock);
    return true;
  }

  /** A lock that a client of ours has marked keeps that mark, since the client outlives this process. */
  #marked(lock: LockRequest): LockRequest {
    if (!this.#link.reclaimsLocks || holderOf(lock.clientId)) return lock;
    return { ...lock, clientId: (this.#mark ??= newMark()) + lock.clientId };
  }

  #addUnreleased(handle: Handle, all: readonly LockRequest[]): void {
    const locks = all.filter(({ clientId }) => holderOf(clientId));
    // Opening a stream or control file may have an effect.
    if (locks.length === 0 || handle.file.qid.version === 0 || this.#unreleased.size >= UNRELEASED_MAX) {
      return;
    }
    this.requester.dentries().hold(handle.place);
    this.#unreleased.add({ handle, locks });
    void this.#recover();
  }

  /** Throws only if a later attempt may succeed. */
  #release(entry: Unreleased): Promise<void> {
    const { handle: { place, user, flags }, locks } = entry;
    const unlock = async ({ file: from }: { file: RemoteFile }) => {
      await using file = await from.clone();
      await file.open(canRead(flags) ? O.RDONLY : O.WRONLY);
      for (const lock of locks) await file.lock({ ...lock, type: "unlock", waits: false });
    };
    return entry.releasing ??= (async () => {
      try {
        await this.requester.once(place, { signal: this.#link.closing, user }, unlock);
      } catch (thrown) {
        // After any other error the file is out of reach, and its locks end with the grace period.
        if (isTransient(thrown)) throw thrown;
      } finally {
        entry.releasing = undefined;
      }
      if (this.#unreleased.delete(entry)) this.requester.dentries().drop(place);
    })();
  }

  /** Works without waiting for the next use of a file, which a lock file never has. That use reports a failure. */
  async #recover(): Promise<void> {
    if (this.#recovering) return this.#recovering.abort();
    const lost = () =>
      this.#handles.keys().filter((one) => isDisconnected(one) && one.failure === undefined).toArray();
    const hasWork = () => this.#link.isConnected && (this.hasUnreleased || lost().length > 0);
    for (let attempts = 1; hasWork(); attempts++) {
      const { signal } = this.#recovering = new AbortController();
      await Promise.allSettled([
        ...lost().map((handle) => this.files.reopen(handle)),
        ...this.#unreleased.values().map((entry) => this.#release(entry)),
      ]);
      if (!hasWork()) break;
      await pause(backOffMs(RETRY, attempts, Math.random()), AbortSignal.any([signal, this.#link.closing]));
    }
    this.#recovering = undefined;
  }
}

/** Whether the file has locks that were taken on a connection that has ended. */
function isDisconnected({ locks, life }: Handle): boolean {
  return locks.length > 0 && life.client.end !== undefined;
}

function hasNewGap({ gaps, gapsReported }: Handle): boolean {
  return gaps !== gapsReported;
}

function isSameOwner(a: LockRequest, b: LockRequest): boolean {
  return a.procId === b.procId && a.clientId === b.clientId;
}

/** Who is in the way of a lock. It asks as another owner, so that the server names the lock's own owner too. */
async function conflictOf(
  file: RemoteFile,
  lock: LockRequest,
  asker: string,
): Promise<"own" | "other" | "unknown"> {
  const own = holderOf(lock.clientId);
  if (!own) return "unknown";
  const held = await unlessRefused(file, file.getlock({ ...lock, clientId: asker }));
  // A program of the server's machine has no name, and its flock(2) does not show.
  if (!held || ["", "flock "].includes(held.clientId)) return "other";
  const holder = holderOf(held.clientId);
  if (!holder) return "unknown";
  return held.procId === lock.procId && holder.clientId === own.clientId ? "own" : "other";
}

/** Undefined after any error but one that a later attempt may not have. */
function unlessRefused<T>(file: RemoteFile, answer: Promise<T>): Promise<T | undefined> {
  return answer.catch((thrown) => {
    if (file.client.end || isTransient(thrown)) throw thrown;
    return undefined;
  });
}
