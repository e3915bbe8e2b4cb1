import { type Attr, NineError, type RemoteFile } from "../../9p/mod.ts";
import type { Handle } from "./handle.ts";
import type { Dentry } from "./dentry.ts";

/**
 * Remembers the length and modification time of locked files. While a server is down, a program of its machine can take a lock,
 * change the file and release the lock. The first holder must not go on as if it had kept it.
 */
export class LockedFiles {
  /** Undefined where this node's own last change has an unknown outcome. */
  readonly #stamps = new WeakMap<Dentry, Promise<string | undefined>>();

  constructor(
    readonly handles: ReadonlySet<Handle>,
    readonly name: string,
    /** Whether to remember a file. Any other has the clock of this machine, so its own time tells, at no cost for a write. */
    readonly covers: (dentry: Dentry) => boolean = () => true,
  ) {}

  /** Call it after a lock was taken. Nothing waits for the answer. */
  note(dentry: Dentry, file: RemoteFile): void {
    if (!this.covers(dentry)) return;
    this.#stamps.set(dentry, file.getattr().then(stampOf, () => undefined));
  }

  /** Call it with each change of a file that has just been sent. */
  changing<T>(dentry: Dentry, file: RemoteFile, change: Promise<T>): Promise<T> {
    if (!this.#stamps.delete(dentry)) return change;
    if (!this.handles.values().some((one) => one.place === dentry && one.locks.length > 0)) return change;
    this.#stamps.set(dentry, Promise.resolve(undefined));
    return change.finally(() => this.note(dentry, file));
  }

  /**
   * Throws if the file, which was opened and locked again, may not be as its holder left it. `vouchedFor`: its attributes just
   * before the server said that it has kept the lock.
   */
  async check({ place, locks, life }: Handle, file: RemoteFile, vouchedFor: Attr | undefined): Promise<void> {
    if (locks.length === 0) return;
    const attr = await file.getattr();
    if (vouchedFor && stampOf(vouchedFor) === stampOf(attr)) return this.note(place, file);
    if (!this.covers(place)) {
      if (wasChangedAfter(attr, life.endedAtMs ?? Infinity)) throw this.#changed("has");
      return;
    }
    const noted = this.#stamps.get(place);
    if (!noted) return;
    const stamp = await noted;
    if (stamp !== stampOf(attr)) {
      throw this.#changed(stamp === undefined ? "may have" : "has");
    }
  }

  #changed(verb: string): NineError {
    return new NineError(
      "EIO",
      `The connection to ${this.name} was lost, and somebody else ${verb} changed the locked file meanwhile: open it again`,
    );
  }
}

/** An empty file has nothing to lose, and each waiter's `exec 9>lock` gives it a new time. */
export function stampOf({ size, mtimeSec, mtimeNsec }: Attr): string {
  return size === 0 ? "empty" : `${size} ${mtimeSec}.${mtimeNsec}`;
}

function wasChangedAfter({ size, mtimeSec, mtimeNsec }: Attr, ms: number): boolean {
  const changedMs = mtimeSec * 1000 + Math.floor(mtimeNsec / 1e6);
  return size > 0 && changedMs > ms && changedMs <= Date.now();
}
