import {
  CHECKING_SUFFIX,
  type FileServer,
  FLOCK_OWNER,
  type Lock,
  type LockRequest,
  LockTable,
  LockType,
  NineError,
  type RequestContext,
} from "../../9p/mod.ts";
import { Serial } from "../../lib/async/serial.ts";
import { within } from "../../lib/async/pause.ts";
import type { Inode } from "./inodes.ts";
import { LostLocks } from "./lost_locks.ts";
import { orAborted } from "../../lib/async/or_aborted.ts";
import { UNINTERRUPTED } from "./kernel/request.ts";
import type { OpenFile } from "./open_file.ts";

/** SQLite's UNIX_SHM_DMS: each program holds a read lock on this byte of the `-shm` while it has the database open. */
const WAL_MEMBERSHIP_BYTE = 128;

/** How often a lock is asked for again that another client holds, ms. */
const RETRY_MS = 50;
/** How long an unlock waits for the server, ms. It goes on afterwards: a program that exits cannot be interrupted. */
const UNLOCK_MS_MAX = 500;
const TYPE_NAMES = ["read", "write", "unlock"] as const;

/** The bytes `[start, end)` for an owner: a process for fcntl(2), an open file for flock(2). */
export interface Range {
  readonly owner: string;
  readonly start: number;
  readonly end: number;
}

export interface Wanted extends Range {
  readonly type: Lock["type"];
  readonly pid: number;
}

interface Held extends Lock {
  readonly through: OpenFile;
  readonly pid: number;
}

/**
 * The locks of one mount. They are decided here first, and then taken at the server for its other clients. So they hold between
 * the programs of this machine also while the server restarts, and with a server that has no locks.
 */
export class Locks {
  readonly #table = new LockTable();
  /** The changes of each file's locks are made one at a time. */
  readonly #turns = new WeakMap<Inode, Serial>();
  readonly #waiting = new Set<{ inode: Inode; lock: Held; wake: () => void }>();

  readonly lost: LostLocks;

  constructor(readonly server: FileServer<object>, isNode: boolean, openFiles: () => Iterable<OpenFile>) {
    this.lost = new LostLocks(
      server,
      (file) =>
        (this.#table.on(file.inode.id) as Held[]).filter(({ through }) => through === file)
          .map(({ pid, owner }) => ({ pid, isFlock: FLOCK_OWNER.test(owner.clientId) })),
      isNode,
      openFiles,
    );
  }

  /** False where another owner's lock is in the way. */
  take(file: OpenFile, wanted: Wanted, { signal }: RequestContext): Promise<boolean> {
    const { inode } = file;
    const taking = this.#inTurn(inode, async () => {
      const lock = this.#lockOf(file, wanted);
      if (signal.aborted || this.#table.conflict(inode.id, lock)) return false;
      const type = isWalMembership(inode, wanted) ? await this.#joinWal(inode, wanted) : wanted.type;
      if (!await this.#send(lock.through, type, wanted)) return false;
      if (inode.opens.includes(lock.through)) this.lost.taken(lock.through);
      if (signal.aborted || !inode.opens.includes(lock.through)) await this.#takeBack(lock.through, wanted);
      else this.#table.take(inode.id, lock);
      // It may have been a write lock until now.
      if (wanted.type === LockType.READ) this.#wake(inode);
      return true;
    });
    return orAborted(taking, signal);
  }

  /** Resolves when the lock is taken. Throws EDEADLK where programs of this mount would wait for each other. */
  async wait(file: OpenFile, wanted: Wanted, call: RequestContext): Promise<void> {
    while (!await this.take(file, wanted, call)) {
      const { promise, resolve } = Promise.withResolvers<void>();
      const waiter = { inode: file.inode, lock: this.#lockOf(file, wanted), wake: resolve };
      this.#checkDeadlock(waiter);
      this.#waiting.add(waiter);
      await orAborted(within(RETRY_MS, promise), call.signal).finally(() => this.#waiting.delete(waiter));
    }
  }

  /** The lock that is in the way. Its `pid` is 0 where another client holds it. */
  async conflict(
    file: OpenFile,
    wanted: Wanted,
    call: RequestContext,
  ): Promise<Omit<Wanted, "owner"> | undefined> {
    const lock = this.#lockOf(file, wanted);
    const here = this.#table.conflict(file.inode.id, lock);
    if (here) return here as Held;
    const { node, handle } = lock.through;
    const there = await this.server.locks?.(node, handle)?.getlock(requestOf(wanted.type, wanted), call);
    if (!there) return undefined;
    const type = there.type === "read" ? LockType.READ : LockType.WRITE;
    return { type, start: there.start, end: there.start + (there.length || Infinity), pid: 0 };
  }

  async release(inode: Inode, range: Range): Promise<void> {
    if (this.#heldBy(inode, range.owner).length === 0) return;
    const releasing = this.#inTurn(inode, async () => {
      const [held] = this.#heldBy(inode, range.owner);
      if (!held) return;
      this.#table.release(inode.id, { ...range, owner: held.owner });
      if (!this.holders(inode).has(held.through)) this.lost.released(held.through);
      this.#wake(inode);
      await this.#send(held.through, LockType.UNLOCK, range);
    });
    await within(UNLOCK_MS_MAX, releasing);
  }

  /** The server ends the locks of a closed file by itself. */
  closed(file: OpenFile): void {
    this.#table.releaseThrough(file.inode.id, file);
    this.lost.closed(file);
    this.#wake(file.inode);
  }

  isLocked(inodeId: number): boolean {
    return this.#table.on(inodeId).length > 0;
  }

  /** The open files through which locks are held. */
  holders(inode: Inode): Set<OpenFile> {
    return new Set((this.#table.on(inode.id) as Held[]).map(({ through }) => through));
  }

  /**
   * The programs of a database in WAL mode share its `-shm` by a mapping, which no other mount or machine sees: each side would
   * overwrite the other's commits. So the first program of this mount takes the server's lock for writing, which fails while
   * any other client has the database open. Further programs need it shared. Returns the type to ask the server for.
   */
  async #joinWal(inode: Inode, wanted: Wanted): Promise<Lock["type"]> {
    const others = (this.#table.on(inode.id) as Held[]).filter(({ start, owner }) =>
      start === WAL_MEMBERSHIP_BYTE && owner.clientId !== wanted.owner
    );
    for (const { through, owner } of others) {
      await this.#send(through, LockType.READ, { ...wanted, owner: owner.clientId });
    }
    return others.length === 0 ? LockType.WRITE : LockType.READ;
  }

  /** All locks of an owner go through one open file, so that they are taken again in order after a reconnect. */
  #lockOf(file: OpenFile, wanted: Wanted): Held {
    const through = this.#heldBy(file.inode, wanted.owner)[0]?.through ?? file;
    return { ...wanted, through, owner: { session: this, procId: 0, clientId: wanted.owner } };
  }

  #heldBy(inode: Inode, owner: string): Held[] {
    return (this.#table.on(inode.id) as Held[]).filter((held) => held.owner.clientId === owner);
  }

  /** Undoes at the server a lock that its program no longer waits for. */
  async #takeBack(file: OpenFile, range: Range): Promise<void> {
    await this.#send(file, LockType.UNLOCK, range);
    for (const held of this.#heldBy(file.inode, range.owner)) {
      await this.#send(file, held.type, { ...held, owner: range.owner });
    }
  }

  async #send(file: OpenFile, type: LockType, range: Range): Promise<boolean> {
    // The fid of a closed file may be another file's by now.
    if (!file.inode.opens.includes(file)) return false;
    return await this.server.locks?.(file.node, file.handle)?.lock(requestOf(type, range), UNINTERRUPTED) ??
      true;
  }

  #inTurn<T>(inode: Inode, change: () => Promise<T>): Promise<T> {
    return this.#turns.getOrInsertComputed(inode, () => new Serial()).run(change);
  }

  #wake(inode: Inode): void {
    for (const waiter of this.#waiting) if (waiter.inode === inode) waiter.wake();
  }

  #checkDeadlock(first: { inode: Inode; lock: Held }): void {
    let next: typeof first | undefined = first;
    for (let steps = 0; next && steps <= this.#waiting.size; steps++) {
      const holder: string | undefined = this.#table.conflict(next.inode.id, next.lock)?.owner.clientId;
      if (holder === first.lock.owner.clientId) {
        throw new NineError("EDEADLK", "The holder of the lock waits for a lock of this process");
      }
      next = [...this.#waiting].find(({ lock }) => lock.owner.clientId === holder);
    }
  }
}

function isWalMembership({ dentries }: Inode, { type, start, end }: Wanted): boolean {
  return type === LockType.READ && start === WAL_MEMBERSHIP_BYTE && end === start + 1 &&
    dentries.some(({ name }) => name.endsWith("-shm"));
}

function requestOf(type: LockType, { owner, start, end }: Range): LockRequest {
  return {
    type: TYPE_NAMES[type],
    start,
    length: end === Infinity ? 0 : end - start,
    procId: 0,
    clientId: owner + CHECKING_SUFFIX,
  };
}
