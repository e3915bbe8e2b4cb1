import type { Inode, Inodes } from "./inodes/inode.ts";
import { PlaceTable } from "../../lib/place_table.ts";

/**
 * One name of one file in one directory: the node that fids bind to. A rename through us moves the place, and with it
 * all that is below; two hard links are two places of one inode.
 */
export class Place {
  /** The directory's place; the root is its own. */
  parent: Place;
  name: string;
  /** The same for as long as the place lives; only the root's changes, when another folder has taken its path. */
  inode: Inode;
  /** Places below that are in the table. */
  children: Map<string, Place> | undefined;
  /** Fids and other long-lived references. */
  holds = 0;
  /** Whether walking to the name gives this very place. */
  inTable = false;
  /** Whether it counts as one of its inode's places. */
  counted = false;
  /**
   * Whether the name was taken away through us. Such a place lives on by its descriptor, which is then neither checked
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
  constructor(parent: Place | null, name: string, inode: Inode) {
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
 * The places that can be found again: all that are held, their directories, and the latest others up to a bound. One
 * (directory, name) is one place here.
 */
export class Places extends PlaceTable<Place> {
  readonly #directories = new Map<Inode, Place>();

  /** `release` frees a place's descriptor when it leaves the table for good. */
  constructor(readonly inodes: Inodes, idleMax: number, readonly release: (place: Place) => void) {
    super(idleMax);
  }

  /** The place of a folder that is served. It is in no directory and stays. */
  addRoot(inode: Inode): Place {
    const root = new Place(null, "/", inode);
    this.count(root);
    return root;
  }

  /** Another folder is served from now on. */
  replaceRoot(root: Place, inode: Inode): void {
    this.inodes.use(inode);
    this.inodes.unuse(root.inode);
    root.inode = inode;
  }

  /** A new place; the name is free in the table. */
  add(parent: Place, name: string, inode: Inode): Place {
    return this.insert(new Place(parent, name, inode));
  }

  /** The place at which a directory was found last. */
  ofDirectory(inode: Inode): Place | undefined {
    return this.#directories.get(inode);
  }

  hold(place: Place): void {
    place.holds++;
    if (place.holds === 1) this.busy(place);
  }

  drop(place: Place): void {
    if (place.holds === 0) return;
    place.holds--;
    if (place.holds === 0) this.settleAndTrim(place);
  }

  /** The place now has this name in this directory. Any place that was there has been detached. */
  move(place: Place, parent: Place, name: string): void {
    this.relocate(place, parent, name);
  }

  /** Forgets all places that are not held. */
  forgetIdle(): void {
    this.trim(0);
  }

  protected override onCounted(place: Place): void {
    if (place.inode.isDir && !place.isRoot) this.#directories.set(place.inode, place);
    this.inodes.use(place.inode);
  }

  protected override onForgotten(place: Place): void {
    this.release(place);
    if (!place.counted) return;
    if (this.#directories.get(place.inode) === place) this.#directories.delete(place.inode);
    this.inodes.unuse(place.inode);
  }
}
