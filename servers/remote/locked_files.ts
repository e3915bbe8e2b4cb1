import { type Attr, NineError, type RemoteFile } from "../../9p/mod.ts";
import type { Handle } from "./handle.ts";
import type { Dentry } from "./dentry.ts";

/**
 * Remembers the length and modification time of locked files. Locks end with their connection, so another program can take one,
 * change the file and release it before this node is back. The first holder must not go on as if it had kept its lock.
 */
export class LockedFiles {
  /** Undefined where this node's own last change has an unknown outcome. */
  readonly #stamps = new WeakMap<Dentry, Promise<string | undefined>>();

  constructor(
    readonly handles: ReadonlySet<Handle>,
    readonly name: string,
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

  /** Throws if the file, which was opened and locked again, may not be as its holder left it. */
  async check({ place, locks }: Handle, file: RemoteFile): Promise<void> {
    const noted = this.#stamps.get(place);
    if (!noted || locks.length === 0) return;
    const stamp = await noted;
    if (stamp === stampOf(await file.getattr())) return;
    const verb = stamp === undefined ? "may have" : "has";
    throw new NineError(
      "EIO",
      `The connection to ${this.name} was lost, and somebody else ${verb} changed the locked file meanwhile: open it again`,
    );
  }
}

function stampOf({ size, mtimeSec, mtimeNsec }: Attr): string {
  return `${size} ${mtimeSec}.${mtimeNsec}`;
}
