import type { Invalidation, Later, Principal, User, Watcher } from "../9p/mod.ts";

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

/** Delivers change events and invalidations. Costs nothing without listeners. */
export class Events {
  readonly #listeners = new Set<Listener>();
  readonly #caches = new Set<CacheListener>();
  #watching: { readonly watcher: Watcher; readonly ending: AbortController } | undefined;

  get isWatched(): boolean {
    return this.#listeners.size > 0 || this.isCached;
  }

  get isCached(): boolean {
    return this.#caches.size > 0;
  }

  /** Reports every change, even a single write, at once to a caching client. Returns the unsubscribe function. */
  listenForCache(listener: CacheListener): () => void {
    this.#caches.add(listener);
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
    for (const listener of this.#caches) listener(invalidation, origin);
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
export function afterwards<T>(result: Later<T>, after: () => void): Later<T> {
  if (result instanceof Promise) {
    return result.then((value) => {
      after();
      return value;
    });
  }
  after();
  return result;
}
