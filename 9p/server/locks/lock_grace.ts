import { recover } from "../../../lib/async/maybe_promise.ts";
import { evictOldest } from "../../../lib/evict_oldest.ts";
import { NineError } from "../../../os/mod.ts";
import type { U64 } from "../../qid.ts";
import { type Attr, type MaybePromise, then } from "../file_server.ts";
import { holderOf, isRunning } from "./holder.ts";
import type { LockListener, LockQueue } from "./lock_queue.ts";
import {
  excludes,
  type Lock,
  type LockRange,
  LockTable,
  LockType,
  type OutsideLocks,
  overlaps,
  sameOwner,
} from "./lock_table.ts";

/** A lock or an unlock, as it is stored. */
export interface LockRecord {
  /** The qid.path. */
  readonly file: U64;
  readonly type: LockType;
  readonly start: number;
  /** 0 for a range without an end. */
  readonly length: number;
  readonly user: string;
  readonly procId: number;
  readonly clientId: string;
  /** Whether the holder is a process of this machine, so that its end can be seen. */
  readonly isLocal: boolean;
  /** The file's path, if another server has granted the lock. */
  readonly path?: string | undefined;
  /** The file's path, if the lock also holds against the programs of this machine. */
  readonly outsidePath?: string | undefined;
  /** The file's length and modification time after a client's write: see `noteWrite`. */
  readonly stamp?: string | undefined;
}

/** Stores locks for the engine's next start. It never throws: a lock is granted also on a full disk. */
export interface LockJournal {
  /** The records of the previous engine, in order. */
  readonly restored: readonly LockRecord[];
  /** `all` gives the locks that are held after this change, for a journal that starts afresh. */
  append(record: LockRecord, all: () => LockRecord[]): void;
}

export interface GraceOptions {
  readonly journal: LockJournal;
  /** How long a lock is kept for a holder that is away. Default: `GRACE_MS`. */
  readonly graceMs?: number;
  /** Called for a lock whose holder has ended while this engine was down, and which another server may still keep. */
  onAbandoned?(record: LockRecord): void;
}

export const GRACE_MS = 100_000;
/** How often the locks of absent holders are looked at. */
const SWEEP_MS = 200;
/** Beyond so many open files of absent holders, locks end with their sessions. */
const ABSENCES_MAX = 100_000;
const LAPSED_FILES_MAX = 10_000;
const LAPSED_PER_FILE_MAX = 100;
const KNOWN_PROCESSES_MAX = 1000;

interface Recorded extends Lock {
  readonly isLocal: boolean;
}

/** Stands in for the open file of a holder that is away. */
interface Absence {
  readonly file: U64;
  readonly untilMs: number;
}

/** A lock that has ended without its holder's knowledge. */
interface Lapsed {
  readonly lock: Lock;
  /** Whether another owner has had the range since. */
  isBroken: boolean;
}

/**
 * Keeps locks through a restart, like the grace period of NFS. It covers the owners that take their locks again: see holder.ts.
 *
 * 1. Each of their locks is in the journal before it is granted, and an engine starts with the locks of its journal.
 * 2. A lock that came through another node stays when that node's connection ends.
 * 3. Such a lock is in the way of other owners until its own takes or releases it, ends, or has been away for the grace period.
 * 4. After that its owner gets it back only if nobody else has had it.
 * 5. A restart ends the kernel's locks of a served folder, so they are taken again: see `restoreOutside`.
 */
export class LockGrace implements LockListener {
  /** Set it before the sessions are ended, so that their locks stay in the journal. */
  isStopping = false;
  readonly #queue: LockQueue;
  readonly #options: GraceOptions;
  /** The locks in the journal, also those that another server has granted. */
  readonly #recorded = new LockTable();
  readonly #absences = new Set<Absence>();
  /** The kept locks from before the restart that do not hold against outside programs yet. */
  readonly #exposed = new Map<Absence, Recorded>();
  readonly #lapsed = new Map<U64, Lapsed[]>();
  readonly #stamps = new Map<U64, string>();
  readonly #isLocal = new Map<string, boolean>();
  #sweeps: ReturnType<typeof setInterval> | undefined;

  constructor(queue: LockQueue, options: GraceOptions) {
    this.#queue = queue;
    this.#options = options;
    const stored = new LockTable();
    for (const record of options.journal.restored) {
      const { file, type, start, length, user, procId, clientId, isLocal, path, outsidePath, stamp } = record;
      if (stamp !== undefined) this.#stamps.set(file, stamp);
      const range = { start, end: start + (length || Infinity), owner: { session: user, procId, clientId } };
      if (type === LockType.UNLOCK) stored.release(file, range);
      else stored.replace(file, { ...range, type, through: record, isLocal, path, outsidePath } as Recorded);
    }
    for (const [file, locks] of stored.files()) {
      for (const lock of locks as Recorded[]) {
        const absence = this.#keep(file, [lock], this.#graceMs);
        if (lock.outsidePath !== undefined) this.#exposed.set(absence, lock);
      }
    }
    for (const file of this.#stamps.keys()) if (this.#on(file).length === 0) this.#stamps.delete(file);
    this.#sweep();
  }

  /** The files that `restoreOutside` is due for, with their paths. */
  exposedFiles(): Map<U64, string> {
    return new Map(this.#exposed.entries().map(([{ file }, { outsidePath }]) => [file, outsidePath!]));
  }

  /** Takes a file's locks from before the restart against outside programs. One that a program has by now is lost. */
  restoreOutside(file: U64, outside: OutsideLocks): void {
    for (const absence of this.#exposed.keys()) {
      if (absence.file !== file) continue;
      // Its holder may have taken or released it meanwhile.
      const locks = this.#through(file, absence);
      const isTaken = locks.every((lock) => this.#queue.reserveOutside(file, lock, outside));
      this.#exposed.delete(absence);
      if (isTaken) continue;
      this.#lapse(file, locks, { isBroken: true });
      this.#queue.releaseThrough(file, absence);
    }
  }

  taken(file: U64, lock: Lock): void {
    for (const lapsed of this.#lapsed.get(file) ?? []) lapsed.isBroken ||= excludes(lapsed.lock, lock);
    const holder = typeof lock.owner.session === "string" && holderOf(lock.owner.clientId);
    if (!holder) return;
    this.#forgetLapsed(file, lock);
    const isLocal = this.#isLocal.getOrInsertComputed(holder.process, (name) => isRunning(name) === true);
    evictOldest(this.#isLocal, KNOWN_PROCESSES_MAX);
    const recorded: Recorded = { ...lock, isLocal };
    this.#recorded.replace(file, recorded);
    this.#append(recordOf(file, recorded, lock.type));
  }

  released(file: U64, range: LockRange): void {
    this.#forgetLapsed(file, range);
    const held = this.#on(file).find((lock) => sameOwner(lock, range) && overlaps(lock, range));
    if (!held) return;
    this.#recorded.release(file, range);
    this.#append(recordOf(file, { ...held, ...range }, LockType.UNLOCK));
  }

  /** Throws ENOLCK, once, if this is the return of an owner whose lock another owner has had meanwhile. */
  checkNotBroken(file: U64, lock: Lock): void {
    const isBroken = this.#lapsed.get(file)?.some((lapsed) =>
      lapsed.isBroken && isRetaking(lapsed.lock, lock)
    );
    if (!isBroken) return;
    this.#forgetLapsed(file, lock);
    throw new NineError(
      "ENOLCK",
      "The lock ended while its holder was away, and another program has held it since: open the file again",
    );
  }

  /**
   * While this engine is down, a program of its machine can lock and change a served file. A holder on another node looks for that,
   * but cannot tell it from a write of its own that was under way. So the journal has the file's stamp after each write.
   */
  noteWrite(file: U64, getattr: () => MaybePromise<Attr>): MaybePromise<void> {
    const isProtected = () => this.#on(file).length > 0 && this.#on(file).every(({ outside }) => outside);
    if (!isProtected() || this.#on(file).every(({ isLocal, isRelayed }) => isLocal && !isRelayed)) return;
    return then(stampBy(getattr), (stamp) => {
      if (stamp === undefined || !isProtected()) return;
      this.#stamps.set(file, stamp);
      const [lock] = this.#on(file);
      this.#append({ ...recordOf(file, lock, lock.type), stamp });
    });
  }

  /** Whether the file has locks from before the restart, and is as the last write left it. */
  isUnchanged(file: U64, getattr: () => MaybePromise<Attr>): MaybePromise<boolean> {
    if (!this.#stamps.has(file) || this.#on(file).every(({ outside }) => outside)) return false;
    return then(stampBy(getattr), (stamp) => stamp !== undefined && stamp === this.#stamps.get(file));
  }

  /** Call it when a client closes a file, before the queue releases its locks. */
  closed(file: U64, through: object): void {
    this.#unrecord(file, this.#through(file, through));
  }

  /**
   * Likewise when a session has ended with the file open, `silentMs` after its client was last heard. Returns whether the file
   * must stay open at its server, where a close would release locks that the next engine needs.
   */
  dropped(file: U64, through: object, silentMs: number): boolean {
    const locks = this.#through(file, through);
    const mayKeep = silentMs < this.#graceMs && this.#absences.size < ABSENCES_MAX;
    const kept = locks.filter(({ isRelayed }) => mayKeep && (isRelayed || this.isStopping));
    if (kept.length > 0) this.#keep(file, kept, this.#graceMs - silentMs);
    this.#lapse(file, this.#through(file, through));
    return this.isStopping && kept.some(({ path }) => path !== undefined);
  }

  /** Frees what the kept locks hold in this process. They stay in the journal. */
  stop(): void {
    clearInterval(this.#sweeps);
    for (const absence of this.#absences) this.#queue.releaseThrough(absence.file, absence);
    this.#absences.clear();
    this.#exposed.clear();
  }

  get #graceMs(): number {
    return this.#options.graceMs ?? GRACE_MS;
  }

  #keep(file: U64, locks: readonly Lock[], ms: number): Absence {
    const absence: Absence = { file, untilMs: performance.now() + ms };
    this.#absences.add(absence);
    for (const lock of locks) {
      const kept = { ...lock, through: absence };
      this.#recorded.replace(file, kept);
      this.#queue.reserve(file, kept);
    }
    Deno.unrefTimer(this.#sweeps ??= setInterval(() => this.#sweep(), SWEEP_MS));
    return absence;
  }

  /** Ends the kept locks whose time is over, or whose holder has ended. */
  #sweep(): void {
    const running = new Map<string, boolean | undefined>();
    const hasEnded = ({ isLocal, owner }: Recorded) =>
      isLocal && running.getOrInsertComputed(holderOf(owner.clientId)!.process, isRunning) === false;
    for (const absence of this.#absences) {
      const { file } = absence;
      const locks = this.#through(file, absence);
      if (locks.every(hasEnded)) {
        this.#unrecord(file, locks);
        for (const lock of locks) {
          if (lock.path !== undefined) this.#options.onAbandoned?.(recordOf(file, lock, lock.type));
        }
      } else if (performance.now() >= absence.untilMs) this.#lapse(file, locks);
      else continue;
      this.#absences.delete(absence);
      this.#exposed.delete(absence);
      this.#queue.releaseThrough(file, absence);
    }
    if (this.#absences.size > 0) return;
    clearInterval(this.#sweeps);
    this.#sweeps = undefined;
  }

  #lapse(file: U64, locks: readonly Recorded[], { isBroken = false } = {}): void {
    if (locks.length === 0) return;
    this.#unrecord(file, locks);
    // Without `through` and `outside`, which would keep the session in memory.
    const added = locks.map(({ type, start, end, owner }) => ({
      lock: { type, start, end, owner, through: this },
      isBroken,
    }));
    this.#lapsed.set(file, [...this.#lapsed.get(file) ?? [], ...added].slice(-LAPSED_PER_FILE_MAX));
    evictOldest(this.#lapsed, LAPSED_FILES_MAX);
  }

  #forgetLapsed(file: U64, range: LockRange): void {
    const rest = this.#lapsed.get(file)?.filter(({ lock }) => !isRetaking(lock, range));
    if (rest?.length) this.#lapsed.set(file, rest);
    else if (rest) this.#lapsed.delete(file);
  }

  #unrecord(file: U64, locks: readonly Recorded[]): void {
    if (locks.length === 0) return;
    this.#recorded.releaseThrough(file, locks[0].through);
    for (const lock of locks) this.#append(recordOf(file, lock, LockType.UNLOCK));
  }

  #append(record: LockRecord): void {
    if (this.#on(record.file).length === 0) this.#stamps.delete(record.file);
    const recordsOf = (file: U64) =>
      this.#on(file).map((lock) => ({ ...recordOf(file, lock, lock.type), stamp: this.#stamps.get(file) }));
    const all = () => this.#recorded.files().flatMap(([file]) => recordsOf(file)).toArray();
    this.#options.journal.append(record, all);
  }

  #on(file: U64): readonly Recorded[] {
    return this.#recorded.on(file) as Recorded[];
  }

  #through(file: U64, through: object): Recorded[] {
    return this.#on(file).filter((lock) => lock.through === through);
  }
}

/** Undefined after an error, which only leaves the holder in doubt. */
function stampBy(getattr: () => MaybePromise<Attr>): MaybePromise<string | undefined> {
  return recover<string | undefined>(
    () => then(getattr(), ({ size, mtimeSec, mtimeNsec }) => `${size} ${mtimeSec}.${mtimeNsec}`),
    () => undefined,
  );
}

function isRetaking(lapsed: Lock, range: LockRange): boolean {
  return sameOwner(lapsed, range) && overlaps(lapsed, range);
}

function recordOf(
  file: U64,
  { start, end, owner, isLocal, path, outsidePath }: Recorded,
  type: LockType,
): LockRecord {
  const length = end === Infinity ? 0 : end - start;
  const { session, procId, clientId } = owner;
  return { file, type, start, length, user: session as string, procId, clientId, isLocal, path, outsidePath };
}
