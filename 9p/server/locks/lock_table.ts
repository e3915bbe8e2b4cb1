import { NineError } from "../../../os/mod.ts";
import type { U64 } from "../../qid.ts";

/** fcntl(2) lock types, as 9P2000.L carries them. */
export const LockType = { READ: 0, WRITE: 1, UNLOCK: 2 } as const;
export type LockType = typeof LockType[keyof typeof LockType];

/** A byte range `[start, end)`; `end` is Infinity for "to the end, however far it grows". */
export interface Lock {
  readonly type: typeof LockType.READ | typeof LockType.WRITE;
  readonly start: number;
  readonly end: number;
  readonly owner: LockOwner;
  /** The fid that it was taken through: it ends with that fid. */
  readonly through: object;
  /** Set if programs can also lock the file without this server. */
  readonly outside?: OutsideLocks;
  /** Whether its holder is behind another node: see `Holder`. */
  readonly isRelayed?: boolean;
  /** The file's path, if another server grants the lock to a `Holder`. */
  readonly path?: string | undefined;
  /** The file's path, if a `Holder` has the lock against outside programs too. */
  readonly outsidePath?: string | undefined;
  /** It is from before a restart, so outside programs have not been kept out all the time. */
  readonly isRestored?: boolean;
}

export type LockRange = Pick<Lock, "start" | "end" | "owner">;

/**
 * The locks of a file that programs also open directly, such as one in a served folder. One object holds the locks of all
 * clients, as if they were one owner.
 */
export interface OutsideLocks {
  /** Takes a lock that no other client is in the way of, beside those that are `held`. Returns false if a program is. */
  take(lock: Lock, held: readonly Lock[]): boolean;
  /** Releases everything but these locks. With none, it also frees its resources. */
  keepOnly(locks: readonly Lock[]): void;
  /** Returns a program's lock that conflicts with this one. */
  conflict(lock: Lock): Lock | undefined;
}

/** A process of a client, identified within its session only. Locks of one owner never conflict. */
export interface LockOwner {
  /** The name of the user instead, for an owner that outlasts its session. */
  readonly session: object | string;
  readonly procId: number;
  readonly clientId: string;
}

/** Locks that may be held on one file: each is looked at when another is asked for. */
const LOCKS_MAX = 10_000;

/** POSIX byte-range locks by file, fcntl(2): overlapping ranges of one owner are split and replaced. */
export class LockTable {
  readonly #files = new Map<U64, Lock[]>();

  /** Takes the lock, or returns the one that is in the way and changes nothing. */
  take(file: U64, lock: Lock): Lock | undefined {
    const conflict = this.conflict(file, lock);
    if (conflict) return conflict;
    this.replace(file, lock);
    return undefined;
  }

  /** Puts the lock in the place of its owner's locks in the range, whatever other owners hold. */
  replace(file: U64, lock: Lock): void {
    this.#keep(file, [...without(this.on(file), lock), lock]);
  }

  files(): IteratorObject<[U64, readonly Lock[]]> {
    return this.#files.entries();
  }

  /** The first lock of another owner that keeps this one from being taken. */
  conflict(file: U64, lock: Lock): Lock | undefined {
    return this.on(file).find((held) => excludes(held, lock));
  }

  /** The locks that are held on a file. */
  on(file: U64): readonly Lock[] {
    return this.#files.get(file) ?? [];
  }

  /** Whether the owner holds a lock on any file; true as well where that takes more than `stepsMax` steps to find out. */
  isHolding(one: { owner: LockOwner }, stepsMax: number): boolean {
    let steps = 0;
    for (const locks of this.#files.values()) {
      steps += locks.length;
      if (steps > stepsMax || locks.some((held) => sameOwner(held, one))) return true;
    }
    return false;
  }

  /** Gives back the owner's locks in the range; one in the middle of a lock makes it two. */
  release(file: U64, range: LockRange): void {
    const held = this.#files.get(file);
    if (held) this.#keep(file, without(held, range));
  }

  /** Gives back all that was taken through one fid. */
  releaseThrough(file: U64, through: object): void {
    const held = this.#files.get(file);
    if (held) this.#keep(file, held.filter((lock) => lock.through !== through));
  }

  #keep(file: U64, locks: Lock[]): void {
    if (locks.length > LOCKS_MAX) {
      throw new NineError(
        "ENOLCK",
        `${locks.length} locks would be held on the file; the limit is ${LOCKS_MAX}: release some`,
      );
    }
    if (locks.length === 0) this.#files.delete(file);
    else this.#files.set(file, locks);
  }

  /** How many locks are held on all files. */
  get size(): number {
    let count = 0;
    for (const locks of this.#files.values()) count += locks.length;
    return count;
  }
}

/** Whether two locks of different owners cannot be held at once. */
export function excludes(a: Lock, b: Lock): boolean {
  return !sameOwner(a, b) && overlaps(a, b) && (a.type === LockType.WRITE || b.type === LockType.WRITE);
}

export function sameOwner(a: { owner: LockOwner }, b: { owner: LockOwner }): boolean {
  return a.owner.session === b.owner.session && a.owner.procId === b.owner.procId &&
    a.owner.clientId === b.owner.clientId;
}

/** The held locks, minus this owner's locks in the range. */
function without(held: readonly Lock[], range: LockRange): Lock[] {
  return held.flatMap((lock) => sameOwner(lock, range) ? cut(lock, range) : [lock]);
}

export function overlaps(a: { start: number; end: number }, b: { start: number; end: number }): boolean {
  return a.start < b.end && b.start < a.end;
}

/** The rest of `held` outside `range`: none, one or two pieces. */
function cut(held: Lock, range: { start: number; end: number }): Lock[] {
  if (!overlaps(held, range)) return [held];
  const pieces: Lock[] = [];
  if (held.start < range.start) pieces.push({ ...held, end: range.start });
  if (held.end > range.end) pieces.push({ ...held, start: range.end });
  return pieces;
}
