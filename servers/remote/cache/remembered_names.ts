import { looksStored } from "../../../9p/leases/mod.ts";
import type { Dentry } from "../dentry.ts";
import { type Clock, isRecent } from "./leases.ts";

/** Both FUSE clients let the kernel keep a name for a second. The rest allows for the way to the kernel and back. */
const REMEMBERED_MS = 1200;

/**
 * The names that a kernel may still remember. It resolves paths through them without another walk, so a request about
 * such a file may mean its path, even if the other node has moved the file or one of its directories since.
 */
export class RememberedNames {
  readonly #walks = new WeakMap<Dentry, { readonly atMs: number; readonly isLeased: boolean }>();

  constructor(readonly clock: Clock) {}

  add(dentry: Dentry, isLeased: boolean): void {
    // The names in a node's root are mount points, which nobody can move.
    const isMovable = isLeased || dentry.parent?.parent !== undefined && looksStored(dentry.qid);
    if (isMovable) this.#walks.set(dentry, { atMs: this.clock.nowMs(), isLeased });
  }

  /** For a name that was removed through this node, which its client knows. */
  forget(dentry: Dentry): void {
    this.#walks.delete(dentry);
  }

  /** Whether the other node reports a move of the dentry. It does so only under a lease. */
  wasLeased(dentry: Dentry): boolean {
    return this.#walks.get(dentry)?.isLeased === true;
  }

  /** The remembered dentries on the way to a dentry, including the dentry itself, the deepest first. */
  leadingTo(dentry: Dentry): Dentry[] {
    const dentries: Dentry[] = [];
    for (let at = dentry; at.parent; at = at.parent) {
      if (isRecent(this.clock, this.#walks.get(at)?.atMs, REMEMBERED_MS)) dentries.push(at);
    }
    return dentries;
  }
}
