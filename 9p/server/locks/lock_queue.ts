import type { U64 } from "../../qid.ts";
import { NineError } from "../../../os/mod.ts";
import { FLOCK_OWNER } from "./holder.ts";
import {
  excludes,
  type Lock,
  type LockRange,
  LockTable,
  LockType,
  type OutsideLocks,
  sameOwner,
} from "./lock_table.ts";

/** A request for a lock that others hold. */
interface Waiter {
  readonly lock: Lock;
  /** Undefined once the request was given up: its place in the queue is kept for when it comes again. */
  settle: Settle | undefined;
}

/** Called once: without an argument when the lock is taken, else with the error. */
export type Settle = (failure?: unknown) => void;

/** Hears of each lock before its client does, and of each unlock. */
export interface LockListener {
  taken(file: U64, lock: Lock): void;
  released(file: U64, range: LockRange): void;
}

/** Requests, waiting or expected again, that one file may have. */
const WAITERS_MAX = 1000;
/** How many locks and requests are looked at to find a deadlock, or whether somebody holds anything. */
const STEPS_MAX = 10_000;

/**
 * The locks on all files, and their waiters, who are served in arrival order. As with fcntl(2), a
 * non-blocking request takes a free lock even if others are waiting.
 */
export class LockQueue {
  listener: LockListener | undefined;
  readonly #held = new LockTable();
  readonly #queues = new Map<U64, Waiter[]>();
  /** For each locked file that has one, the `outside` of its first lock. */
  readonly #outside = new Map<U64, OutsideLocks>();

  /** Takes the lock, or says that another one is in the way. */
  take(file: U64, lock: Lock): boolean {
    if (this.#held.conflict(file, lock) || !this.#take(file, lock)) return false;
    // It may have taken the place of a stronger one.
    this.#serve(file);
    return true;
  }

  /**
   * Waits for the lock; `settle` may be called before this returns. EDEADLK where that would never end. False where too
   * many wait already.
   */
  wait(file: U64, lock: Lock, settle: Settle): boolean {
    if (this.#wouldDeadlock(file, lock)) {
      throw new NineError(
        "EDEADLK",
        "Deadlock: the holder of this lock waits for a lock that this process holds; release that first",
      );
    }
    const queue = this.#queues.get(file) ?? [];
    const known = queue.find((waiter) => !waiter.settle && isSame(waiter.lock, lock));
    if (known) known.settle = settle;
    else {
      if (queue.length >= WAITERS_MAX) {
        const absent = queue.findIndex((waiter) => !waiter.settle);
        if (absent < 0) return false;
        queue.splice(absent, 1);
      }
      queue.push({ lock, settle });
      this.#queues.set(file, queue);
    }
    this.#serve(file);
    return true;
  }

  /** Ends the waiting of the request that gave `settle`, which is not called any more. */
  leave(file: U64, settle: Settle, isComingBack: boolean): void {
    const queue = this.#queues.get(file);
    const at = queue?.findIndex((waiter) => waiter.settle === settle) ?? -1;
    if (!queue || at < 0) return;
    if (isComingBack) queue[at].settle = undefined;
    else queue.splice(at, 1);
    this.#serve(file);
  }

  /** The lock of another owner that keeps this one from being taken. `isUnchanged`: as `LockGrace` says. */
  conflict(file: U64, lock: Lock, isUnchanged = false): Lock | undefined {
    // A program's flock(2) is not excluded by a client's byte range, which would hide it.
    const flock = FLOCK_OWNER.test(lock.owner.clientId) ? lock.outside?.conflict(lock) : undefined;
    const held = flock ?? this.#held.conflict(file, lock);
    if (!held) return (this.#outside.get(file) ?? lock.outside)?.conflict(lock);
    const hadGap = !held.outside || held.isRestored;
    return lock.outside && held !== flock && hadGap && !isUnchanged ? unnamed(held) : held;
  }

  /** For a file whose locks another server grants: a conflicting lock that is kept here for an absent holder. */
  reserved(file: U64, lock: Lock): Lock | undefined {
    const held = this.#held.conflict(file, lock);
    return held && unnamed(held);
  }

  /** Holds a lock for an absent holder, in the place of the one that it had. */
  reserve(file: U64, lock: Lock): void {
    this.#held.replace(file, lock);
  }

  /** Makes a reserved lock from before a restart hold against outside programs. Returns false if one has it. */
  reserveOutside(file: U64, lock: Lock, own: OutsideLocks): boolean {
    try {
      if (!this.#outside.getOrInsert(file, own).take(lock, this.#heldOutside(file))) return false;
      this.#held.replace(file, { ...lock, outside: own, isRestored: true });
      return true;
    } finally {
      this.#releaseOutside(file);
    }
  }

  /** Call it when another server has granted a lock. */
  takenElsewhere(file: U64, lock: Lock): void {
    this.#held.release(file, lock);
    this.listener?.taken(file, lock);
  }

  /** Tries the waiters' locks again, since nothing reports the end of an outside lock. */
  retry(file: U64): void {
    this.#serve(file);
  }

  /** Whether a client holds a lock on the file that is not of flock(2). */
  hasByteRange(file: U64): boolean {
    return this.#held.on(file).some(({ owner }) => !FLOCK_OWNER.test(owner.clientId));
  }

  isLocked(file: U64): boolean {
    return this.#held.on(file).length > 0;
  }

  /** Gives back the owner's locks in the range. */
  release(file: U64, range: LockRange): void {
    this.#held.release(file, range);
    this.listener?.released(file, range);
    this.#releaseOutside(file);
    this.#serve(file);
  }

  /** Gives back all that was taken through one fid, and forgets what is expected through it. */
  releaseThrough(file: U64, through: object): void {
    this.#held.releaseThrough(file, through);
    this.#releaseOutside(file);
    const queue = this.#queues.get(file);
    if (!queue) return;
    this.#queues.set(file, queue.filter(({ lock }) => lock.through !== through));
    this.#serve(file);
  }

  /** How many locks are held or waited for on all files. */
  get size(): number {
    let count = this.#held.size;
    for (const queue of this.#queues.values()) count += queue.length;
    return count;
  }

  /** Takes a lock that no client is in the way of. Returns false if an outside program is. */
  #take(file: U64, lock: Lock): boolean {
    const outside = lock.outside && this.#outside.getOrInsert(file, lock.outside);
    let isTaken = false;
    try {
      if (outside?.take(lock, this.#heldOutside(file)) === false) return false;
      this.#held.take(file, lock);
      isTaken = true;
      this.listener?.taken(file, lock);
      return true;
    } finally {
      if (!isTaken) this.#releaseOutside(file);
    }
  }

  /** Releases the outside locks that no client holds any more. */
  #releaseOutside(file: U64): void {
    const outside = this.#outside.get(file);
    if (!outside) return;
    const held = this.#heldOutside(file);
    if (held.length === 0) this.#outside.delete(file);
    outside.keepOnly(held);
  }

  /** A lock from before a restart holds against outside programs only once it has been taken there again. */
  #heldOutside(file: U64): Lock[] {
    return this.#held.on(file).filter(({ outside }) => outside);
  }

  /** Gives locks to those whose turn it is. */
  #serve(file: U64): void {
    const queue = this.#queues.get(file);
    if (!queue) return;
    for (let again = true; again;) {
      again = false;
      for (let i = 0; i < queue.length;) {
        const { lock, settle } = queue[i];
        if (!settle || !this.#hasTurn(file, lock, queue, i)) {
          i++;
          continue;
        }
        let failure: unknown;
        try {
          if (!this.#take(file, lock)) {
            i++;
            continue;
          }
          // A downgrade to a read lock may unblock earlier waiters.
          again ||= i > 0 && lock.type === LockType.READ;
        } catch (thrown) {
          failure = thrown;
        }
        queue.splice(i, 1);
        settle(failure);
      }
    }
    if (queue.length === 0) this.#queues.delete(file);
  }

  /**
   * Whether the lock is free and no earlier request waits for it. An owner that already holds a lock goes
   * ahead of them, as they may be waiting for that lock.
   */
  #hasTurn(file: U64, lock: Lock, queue: readonly Waiter[], at: number): boolean {
    if (this.#held.conflict(file, lock)) return false;
    const isBehind = queue.some((earlier, i) => i < at && earlier.settle && excludes(earlier.lock, lock));
    return !isBehind || this.#held.isHolding(lock, STEPS_MAX);
  }

  /** Deadlock detection: whether a conflicting holder waits, directly or through others, for a lock of this owner. */
  #wouldDeadlock(file: U64, wanted: Lock): boolean {
    const all = [...this.#queues].flatMap(([file, queue]) =>
      queue.filter(({ settle }) => settle).map(({ lock }) => ({ file, lock }))
    );
    const blocked = [{ file, lock: wanted }];
    let steps = 0;
    for (const { file, lock } of blocked) {
      for (const held of this.#held.on(file)) {
        if (++steps > STEPS_MAX) return false;
        if (!excludes(held, lock)) continue;
        if (sameOwner(held, wanted)) return true;
        steps += all.length;
        blocked.push(...all.filter((waiter) => sameOwner(waiter.lock, held) && !blocked.includes(waiter)));
      }
    }
    return false;
  }
}

/** A holder that finds its own name on a lock relies on having had it all the time, which a reservation does not promise. */
function unnamed(lock: Lock): Lock {
  const clientId = FLOCK_OWNER.test(lock.owner.clientId) ? "flock " : "";
  return { ...lock, owner: { ...lock.owner, procId: 0, clientId } };
}

function isSame(a: Lock, b: Lock): boolean {
  return sameOwner(a, b) && a.type === b.type && a.start === b.start && a.end === b.end &&
    a.through === b.through;
}
