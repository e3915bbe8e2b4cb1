import type { Invalidation, MaybePromise, Principal, User, Watcher } from "../9p/mod.ts";
import { Subscribers } from "../os/mod.ts";

/** A change that was made through the node. */
export interface ChangeEvent {
  /**
   * `write` stands for all writes from open to close, and is emitted at close or after a second of writing;
   * `restore` for all changes at and below the path that a restore made.
   */
  readonly event: "create" | "remove" | "rename" | "write" | "setattr" | "mount" | "unmount" | "restore";
  readonly path: string;
  /** Where a renamed file was before. */
  readonly from?: string;
  readonly user: Principal;
  /** The node that reported the change, if another node made it. */
  readonly via?: string;
}

/** Filters the change for a user, who may see all, part or none of it. Call it before the listener returns. */
export type View = (user: User) => ChangeEvent | undefined;

type Listener = (event: ChangeEvent, view: View) => void;

/** `origin` is the session that made the change, which needs no invalidation. */
type CacheListener = (invalidation: Invalidation, origin: object | undefined) => void;

/** It names a file that does not exist, since an invalidation without a file stands for everything. */
const BORROWED: Invalidation = { file: 0, isBorrowed: true };

/** Delivers change events and invalidations. Costs nothing without listeners. */
export class Events {
  readonly #listeners = new Set<Listener>();
  /** Each with the session that reads the invalidations. */
  readonly #caches = new Map<CacheListener, object | undefined>();
  #watching: { readonly watcher: Watcher; readonly ending: AbortController } | undefined;

  #lateReports = 0;
  /** `isLate` may have changed. */
  readonly lateChanged: Subscribers<[]> = new Subscribers();

  /** Whether any file is borrowed. */
  isBorrowed = false;

  get isWatched(): boolean {
    return this.#listeners.size > 0 || this.isCached;
  }

  get isCached(): boolean {
    return this.#caches.size > 0;
  }

  /** Whether files have changed for which the invalidations are still to come. */
  get isLate(): boolean {
    return this.#lateReports > 0;
  }

  /** For changes that have happened already, and are reported by `reporting`. If that fails, everything counts as changed. */
  async reportLate(reporting: Promise<void>): Promise<void> {
    this.#lateReports++;
    this.lateChanged.emit();
    try {
      await reporting;
    } catch (thrown) {
      this.invalidate({});
      throw thrown;
    } finally {
      this.#lateReports--;
      this.lateChanged.emit();
    }
  }

  /** Whether the session belongs to a mount. */
  isCaching(session: object): boolean {
    return this.#caches.values().some((one) => one === session);
  }

  /** Asks the mounts to open `BORROWS_MOUNT_PATH`. */
  announceBorrows(): void {
    this.invalidate(BORROWED);
  }

  /** Reports every change, even a single write, at once to a caching client. Returns the unsubscribe function. */
  listenForCache(listener: CacheListener, session?: object): () => void {
    this.#caches.set(listener, session);
    if (this.isBorrowed) queueMicrotask(() => listener(BORROWED, undefined));
    return () => {
      this.#caches.delete(listener);
      if (this.isCached) return;
      this.#watching?.ending.abort();
      this.#watching = undefined;
    };
  }

  /** Forwards other programs' changes to the caches. Undefined while no client caches. */
  get watcher(): Watcher | undefined {
    if (this.isCached && !this.#watching) {
      const ending = new AbortController();
      this.#watching = {
        ending,
        watcher: { signal: ending.signal, invalidate: (one) => this.invalidate(one) },
      };
    }
    return this.#watching?.watcher;
  }

  invalidate(invalidation: Invalidation, origin?: object): void {
    for (const listener of this.#caches.keys()) listener(invalidation, origin);
  }

  /** Returns the unsubscribe function. */
  listen(listener: Listener): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  tell(event: ChangeEvent, view: View): void {
    for (const listener of this.#listeners) listener(event, view);
  }
}

/** Goes on to `after` once the change was made, now or later, and passes its result on. */
export function afterwards<T>(result: MaybePromise<T>, after: () => void): MaybePromise<T> {
  if (result instanceof Promise) {
    return result.then((value) => {
      after();
      return value;
    });
  }
  after();
  return result;
}
