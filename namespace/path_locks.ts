import { namesOf, pathOf, type Qid, type RequestContext, type User } from "../9p/mod.ts";
import { isWithin, NineError } from "../os/mod.ts";
import { type Location, locationOf } from "./aliases.ts";
import type { Use } from "./borrow_gate.ts";
import type { Namespace } from "./namespace.ts";
import type { Backing } from "./node.ts";

/** A WebDAV write lock, as the tree needs to know it. */
export interface PathLock {
  /** Absolute, without symbolic links. */
  readonly path: string;
  /** Whether it covers all that is below a folder. */
  readonly deep: boolean;
  readonly user: string;
  /** The name of the access token that it was taken with. */
  readonly device?: string;
  /** Milliseconds since 1970. */
  readonly expires: number;
}

export interface PathLocksOptions {
  /** The node's own, with which it looks up the locked files. */
  readonly call: RequestContext;
  /** No lock holds for these paths, so that the owner can always command the node. */
  isControl(names: readonly string[]): boolean;
  onBroken(token: string): void;
}

type Place = NonNullable<Use["places"]>[number];

interface Held extends PathLock {
  readonly token: string;
  /** The value of `#lastNumber` from when it was taken. */
  readonly number: number;
  /** The file that had the path when the lock was last set. Its hard links are locked with it. */
  readonly file?: { readonly store: unknown; readonly id: Qid["path"] };
}

/**
 * Refuses changes to the contents and names that WebDAV clients have locked, since the holder's next save would undo them. The
 * WebDAV face owns the locks, bounds their number, and judges its own clients. The gate has this object only while a lock exists.
 */
export class PathLocks {
  readonly #byToken = new Map<string, Held>();
  readonly #byPath = new Map<string, Set<Held>>();
  readonly #byFile = new Map<Qid["path"], Set<Held>>();
  /** The newest lock's number at the time that each file was opened. */
  readonly #opened = new WeakMap<object, number>();
  #lastNumber = 0;

  constructor(readonly namespace: Namespace, readonly options: PathLocksOptions) {}

  /** Adds or renews a lock. Resolves when the changes have ended that it would have refused. */
  async set(token: string, lock: PathLock): Promise<void> {
    const before = this.#byToken.get(token);
    const byPath = { ...lock, token, number: before?.number ?? ++this.#lastNumber, file: before?.file };
    this.#enter(byPath);
    const held = { ...byPath, file: await this.#fileAt(lock.path) };
    // It may have been released or set again meanwhile.
    if (this.#byToken.get(token) !== byPath) return;
    this.#enter(held);
    if (before) return;
    const { gate } = this.namespace;
    const isCovered = ({ file, places = [] }: Use) =>
      [...file ? [file] : [], ...places].some((place) =>
        this.#blocking(place, place !== file).includes(held)
      );
    // Each change's own caller gets its error.
    await Promise.allSettled(Array.from(gate.changes, ([change, use]) => isCovered(use) && change));
  }

  #enter(held: Held): void {
    this.delete(held.token);
    this.#byToken.set(held.token, held);
    this.#byPath.getOrInsertComputed(held.path, () => new Set()).add(held);
    if (held.file) this.#byFile.getOrInsertComputed(held.file.id, () => new Set()).add(held);
    this.namespace.gate.locks = this;
  }

  async #fileAt(path: string): Promise<Held["file"]> {
    // A name without a file can be locked too, and a file that cannot be reached stays locked by its path.
    const found = await this.namespace.backingAt(path, this.options.call).catch(() => undefined);
    if (!found) return undefined;
    const { mount, inner } = found;
    return { store: locationOf(mount, inner).store, id: mount.server.qid(inner).path };
  }

  delete(token: string): void {
    const held = this.#byToken.get(token);
    if (!held) return;
    this.#byToken.delete(token);
    const atPath = this.#byPath.get(held.path)!;
    atPath.delete(held);
    if (atPath.size === 0) this.#byPath.delete(held.path);
    if (held.file) {
      const ofFile = this.#byFile.get(held.file.id)!;
      ofFile.delete(held);
      if (ofFile.size === 0) this.#byFile.delete(held.file.id);
    }
    if (this.#byToken.size === 0) this.namespace.gate.locks = undefined;
  }

  clear(): void {
    for (const token of this.#byToken.keys()) this.delete(token);
  }

  opened(handle: object): void {
    this.#opened.set(handle, this.#lastNumber);
  }

  /**
   * Throws if the contents are locked. A file that was open before the lock goes on being written, or it would stay half written.
   * That breaks the lock, so that its holder's save fails and undoes nothing.
   */
  checkContents(file: Backing, handle: object | undefined, { user }: RequestContext): void {
    if (user.isOfWebdav) return;
    const newest = handle ? this.#opened.get(handle) ?? 0 : Infinity;
    const locks = this.#blocking(file, false);
    const lock = locks.find(({ number }) => number <= newest);
    if (lock) throw refusal(lock, user, "The file is");
    for (const { token } of new Set(locks)) {
      this.delete(token);
      this.options.onBroken(token);
    }
  }

  /** Throws if one of the names may not be made, removed or given to another file. */
  checkNames(places: readonly Place[], { user }: RequestContext): void {
    if (user.isOfWebdav) return;
    for (const place of places) {
      const [lock] = this.#blocking(place, true);
      if (!lock) continue;
      const isOfItself = this.#pathsOf(place).some((names) => pathOf(names) === lock.path);
      throw refusal(lock, user, isOfItself ? "It is" : "Its folder, or something in it, is");
    }
  }

  /** RFC 4918, section 7: a name is also protected by a lock on its folder, and by one on anything below it. */
  #blocking(place: Place, isOfName: boolean): Held[] {
    const locks: Held[] = [];
    for (const names of this.#pathsOf(place)) {
      for (let depth = names.length; depth >= 0; depth--) {
        const isNear = depth >= names.length - (isOfName ? 1 : 0);
        for (const lock of this.#byPath.get(pathOf(names.slice(0, depth))) ?? []) {
          if (isNear || lock.deep) locks.push(lock);
        }
      }
      const path = pathOf(names);
      if (!isOfName) continue;
      for (const lock of this.#byToken.values()) if (isWithin(lock.path, path)) locks.push(lock);
    }
    if (!isOfName && "mount" in place) locks.push(...this.#onFile(place));
    const now = Date.now();
    return locks.filter(({ expires }) => expires > now);
  }

  /** The locks on the file by any of its names. */
  #onFile({ mount, inner }: Backing): Held[] {
    const candidates = [...this.#byFile.get(mount.server.qid(inner).path) ?? []];
    return candidates.filter(({ file, path }) =>
      file!.store === locationOf(mount, inner).store && !this.options.isControl(namesOf(path))
    );
  }

  #pathsOf(place: Place): (readonly string[])[] {
    const { store, names }: Location = "store" in place
      ? place
      : locationOf(place.mount, place.inner, place.name);
    return this.namespace.aliases.inStore(store, names).filter((path) => !this.options.isControl(path));
  }
}

/** It names no path, since a lock further down may be in a folder that the caller cannot list. */
function refusal({ user, device, expires }: Held, caller: User, subject: string): NineError {
  const mayKnowDevice = caller.name === user || caller.standing === "owner";
  const holder = device && mayKnowDevice ? `${user} (${JSON.stringify(device)})` : user;
  const end = new Date(expires).toISOString().replace(/\.\d+/, "");
  const message = `${subject} locked over WebDAV by ${holder} until ${end}: ` +
    "close it in that program, which may renew the lock, or save under another name";
  // Only an error with an `ownerMessage` has its text sent along with the errno.
  return Object.assign(new NineError("ETXTBSY", message), { ownerMessage: message });
}
