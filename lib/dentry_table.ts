import { evictOldest } from "./evict_oldest.ts";

/** One name of a file in a directory. */
interface Named<Dentry> {
  parent: Dentry;
  name: string;
  children: Map<string, Dentry> | undefined;
  inTable: boolean;
  counted: boolean;
  readonly holds: number;
  readonly pins?: number;
  readonly removed: boolean;
  readonly isRoot: boolean;
}

/** A file server's cache of names: all held or pinned dentries, their ancestors, and at most `idleMax` others. */
export abstract class DentryTable<Dentry extends Named<Dentry>> {
  /** The dentries that are not held, not pinned and have no children, least recently used first. */
  readonly #idle = new Set<Dentry>();

  constructor(readonly idleMax: number) {}

  /** The dentry begins to count as one of its inode's dentries. */
  protected abstract onCounted(dentry: Dentry): void;
  /** The dentry has left the table, and nothing needs it. Its `counted` is cleared afterwards. */
  protected abstract onForgotten(dentry: Dentry): void;

  /** Marks the dentry as recently used. */
  refresh(dentry: Dentry): void {
    if (this.#idle.delete(dentry)) this.#idle.add(dentry);
  }

  /** Takes a removed name out of the table. Its holders keep the dentry, but no walk leads to it. */
  detach(dentry: Dentry): void {
    if (dentry.inTable) this.leave(dentry);
    this.#settle(dentry);
  }

  protected insert(dentry: Dentry): Dentry {
    this.count(dentry);
    this.#enter(dentry);
    this.trim();
    return dentry;
  }

  protected relocate(dentry: Dentry, parent: Dentry, name: string): void {
    if (dentry.inTable) this.leave(dentry);
    dentry.parent = parent;
    dentry.name = name;
    this.count(dentry);
    this.#enter(dentry);
  }

  protected busy(dentry: Dentry): void {
    this.#idle.delete(dentry);
    if (dentry.counted || dentry.removed) return;
    // The dentry was evicted since the walk. Put it back, unless its name has been taken.
    this.count(dentry);
    if (!dentry.parent.children?.has(dentry.name)) this.#enter(dentry);
  }

  protected count(dentry: Dentry): void {
    if (dentry.counted) return;
    dentry.counted = true;
    this.onCounted(dentry);
  }

  protected leave(dentry: Dentry): void {
    dentry.inTable = false;
    this.#idle.delete(dentry);
    dentry.parent.children!.delete(dentry.name);
    this.#settle(dentry.parent);
  }

  protected settleAndTrim(dentry: Dentry): void {
    this.#settle(dentry);
    this.trim();
  }

  protected trim(idleMax = this.idleMax): void {
    evictOldest(this.#idle, idleMax, this.#evict);
  }

  #enter(dentry: Dentry): void {
    const { parent } = dentry;
    parent.children ??= new Map();
    parent.children.set(dentry.name, dentry);
    dentry.inTable = true;
    this.#idle.delete(parent);
    this.#settle(dentry);
  }

  /** If a dentry is no longer needed, queues it for eviction, or forgets it if it is not in the table. */
  #settle(dentry: Dentry): void {
    if (dentry.holds > 0 || (dentry.pins ?? 0) > 0 || dentry.isRoot) return;
    if (dentry.children !== undefined && dentry.children.size > 0) return;
    if (dentry.inTable) this.#idle.add(dentry);
    else this.#forget(dentry);
  }

  readonly #evict = (dentry: Dentry): void => {
    this.leave(dentry);
    this.#forget(dentry);
  };

  #forget(dentry: Dentry): void {
    this.onForgotten(dentry);
    dentry.counted = false;
  }
}
