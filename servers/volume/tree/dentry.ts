import type { Inode } from "./inode.ts";
import { DentryTable } from "../../../lib/dentry_table.ts";

/**
 * One name of one file in one directory: the node that fids bind to. A rename moves the dentry, and with it all that is
 * below; two hard links are two dentries of one inode.
 */
export class Dentry {
  /** The parent directory's dentry. The root is its own parent. */
  parent: Dentry;
  /** The children that are in the table. */
  children: Map<string, Dentry> | undefined;
  /** Fids and other long-lived references. */
  holds = 0;
  /** The number of operations on this dentry that the index does not have yet. */
  pins = 0;
  /** The local operation that gave the dentry its name, if any. */
  namedBy = 0;
  /** Whether a walk to the name returns this very object. */
  inTable = false;
  /** Whether it counts as one of its inode's dentries. */
  counted = false;
  /** Whether the name was removed. The file lives on for the clients that hold it. */
  removed = false;

  /** `parent` is null for the root. `eid` is the name's entry number. */
  constructor(parent: Dentry | null, public name: string, public eid: number, readonly inode: Inode) {
    this.parent = parent ?? this;
  }

  get isRoot(): boolean {
    return this.parent === this;
  }

  /** The path from the volume's root, for messages. */
  get path(): string {
    return this.isRoot ? "/" : this.parent.pathTo(this.name);
  }

  pathTo(name: string): string {
    return this.isRoot ? `/${name}` : `${this.path}/${name}`;
  }

  /** For a directory: whether all its names are in the table. */
  get isComplete(): boolean {
    return (this.children?.size ?? 0) === this.inode.size;
  }
}

export function isWithin(dentry: Dentry, top: Dentry): boolean {
  for (let at = dentry;; at = at.parent) {
    if (at === top) return true;
    if (at.isRoot) return false;
  }
}

/**
 * The table of dentries that can be found without the index: all held or pinned dentries, their ancestors, and a
 * bounded LRU cache of others. It has one dentry per (directory, name), and one inode per file.
 */
export class Dentries extends DentryTable<Dentry> {
  readonly #inodes = new Map<number, Inode>();

  /** The inode of that number, if a dentry of it is in the table. */
  inode(ino: number): Inode | undefined {
    return this.#inodes.get(ino);
  }

  inodes(): IterableIterator<Inode> {
    return this.#inodes.values();
  }

  addRoot(inode: Inode): Dentry {
    const root = new Dentry(null, "/", 0, inode);
    this.count(root);
    return root;
  }

  /** Adds a dentry. Its name must be free in the table. */
  add(parent: Dentry, name: string, eid: number, inode: Inode): Dentry {
    return this.insert(new Dentry(parent, name, eid, inode));
  }

  hold(dentry: Dentry): void {
    dentry.inode.holds++;
    dentry.holds++;
    if (dentry.holds === 1) this.busy(dentry);
  }

  drop(dentry: Dentry): void {
    dentry.inode.holds--;
    dentry.holds--;
    if (dentry.holds === 0) this.settleAndTrim(dentry);
  }

  pin(dentry: Dentry): void {
    dentry.pins++;
    if (dentry.pins === 1) this.busy(dentry);
  }

  unpin(dentry: Dentry): void {
    dentry.pins--;
    if (dentry.pins === 0) this.settleAndTrim(dentry);
  }

  /** Moves a dentry to a new directory and name. Any dentry that was there must have been detached. */
  move(dentry: Dentry, parent: Dentry, name: string, eid: number): void {
    dentry.eid = eid;
    this.relocate(dentry, parent, name);
  }

  /** Takes a dentry out of the table until it is moved, because its name now belongs to another file. */
  displace(dentry: Dentry): void {
    if (dentry.inTable) this.leave(dentry);
  }

  protected override onCounted({ inode }: Dentry): void {
    if (inode.places++ === 0) this.#inodes.set(inode.ino, inode);
  }

  protected override onForgotten({ inode, counted }: Dentry): void {
    if (counted && --inode.places === 0) this.#inodes.delete(inode.ino);
  }
}
