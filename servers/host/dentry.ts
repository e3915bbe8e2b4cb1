import type { Inode, Inodes } from "./inodes/inode.ts";
import { DentryTable } from "../../lib/dentry_table.ts";

/**
 * One name of one file in one directory: the node that fids bind to. A rename through us moves the dentry, and with it
 * all that is below; two hard links are two dentries of one inode.
 */
export class Dentry {
  /** The directory's dentry; the root is its own. */
  parent: Dentry;
  name: string;
  /** The same for as long as the dentry lives; only the root's changes, when another folder has taken its path. */
  inode: Inode;
  /** Dentries below that are in the table. */
  children: Map<string, Dentry> | undefined;
  /** Fids and other long-lived references. */
  holds = 0;
  /** Whether walking to the name gives this very dentry. */
  inTable = false;
  /** Whether it counts as one of its inode's dentries. */
  counted = false;
  /**
   * Whether the name was taken away through us. Such a dentry lives on by its descriptor, which is then neither checked
   * against the name nor closed, until nobody holds it.
   */
  removed = false;

  /** An O_PATH descriptor of exactly this inode, or -1. The rest is kept by `Descriptors`. */
  fd = -1;
  /** When the name was last seen to lead from the root to this inode. Milliseconds, like the others. */
  checkedMs = 0;
  usedMs = 0;
  queuedMs = 0;
  /** In which operation the descriptor was last used; it is not closed during that one. */
  usedIn = 0;

  /** `parent` is null for the root. */
  constructor(parent: Dentry | null, name: string, inode: Inode) {
    this.parent = parent ?? this;
    this.name = name;
    this.inode = inode;
  }

  get isRoot(): boolean {
    return this.parent === this;
  }

  /** From the root, for messages: `/a/b`. */
  get path(): string {
    if (this.isRoot) return "/";
    const names = [this.name];
    for (let above = this.parent; !above.isRoot; above = above.parent) names.push(above.name);
    return "/" + names.reverse().join("/");
  }
}

/**
 * The dentries that can be found again: all that are held, their directories, and the latest others up to a bound. One
 * (directory, name) is one dentry here.
 */
export class Dentries extends DentryTable<Dentry> {
  readonly #directories = new Map<Inode, Dentry>();

  /** `release` frees a dentry's descriptor when it leaves the table for good. */
  constructor(readonly inodes: Inodes, idleMax: number, readonly release: (dentry: Dentry) => void) {
    super(idleMax);
  }

  /** The dentry of a folder that is served. It is in no directory and stays. */
  addRoot(inode: Inode): Dentry {
    const root = new Dentry(null, "/", inode);
    this.count(root);
    return root;
  }

  /** Another folder is served from now on. */
  replaceRoot(root: Dentry, inode: Inode): void {
    this.inodes.use(inode);
    this.inodes.unuse(root.inode);
    root.inode = inode;
  }

  /** A new dentry; the name is free in the table. */
  add(parent: Dentry, name: string, inode: Inode): Dentry {
    return this.insert(new Dentry(parent, name, inode));
  }

  /** The dentry at which a directory was found last. */
  ofDirectory(inode: Inode): Dentry | undefined {
    return this.#directories.get(inode);
  }

  hold(dentry: Dentry): void {
    dentry.holds++;
    if (dentry.holds === 1) this.busy(dentry);
  }

  drop(dentry: Dentry): void {
    if (dentry.holds === 0) return;
    dentry.holds--;
    if (dentry.holds === 0) this.settleAndTrim(dentry);
  }

  /** The dentry now has this name in this directory. Any dentry that was there has been detached. */
  move(dentry: Dentry, parent: Dentry, name: string): void {
    this.relocate(dentry, parent, name);
  }

  /** Forgets all dentries that are not held. */
  forgetIdle(): void {
    this.trim(0);
  }

  protected override onCounted(dentry: Dentry): void {
    if (dentry.inode.isDir && !dentry.isRoot) this.#directories.set(dentry.inode, dentry);
    this.inodes.use(dentry.inode);
  }

  protected override onForgotten(dentry: Dentry): void {
    this.release(dentry);
    if (!dentry.counted) return;
    if (this.#directories.get(dentry.inode) === dentry) this.#directories.delete(dentry.inode);
    this.inodes.unuse(dentry.inode);
  }
}
