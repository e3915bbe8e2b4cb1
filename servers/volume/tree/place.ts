import type { Inode } from "./inode.ts";
import { PlaceTable } from "../../../lib/place_table.ts";

/**
 * One name of one file in one directory: the node that fids bind to. A rename moves the place, and with it all that is
 * below; two hard links are two places of one inode.
 */
export class Place {
  /** The parent directory's place. The root is its own parent. */
  parent: Place;
  /** The children that are in the table. */
  children: Map<string, Place> | undefined;
  /** Fids and other long-lived references. */
  holds = 0;
  /** The number of operations on this place that the index does not have yet. */
  pins = 0;
  /** The local operation that gave the place its name, if any. */
  namedBy = 0;
  /** Whether a walk to the name returns this very object. */
  inTable = false;
  /** Whether it counts as one of its inode's places. */
  counted = false;
  /** Whether the name was removed. The file lives on for the clients that hold it. */
  removed = false;

  /** `parent` is null for the root. `eid` is the name's entry number. */
  constructor(parent: Place | null, public name: string, public eid: number, readonly inode: Inode) {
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

export function isWithin(place: Place, top: Place): boolean {
  for (let at = place;; at = at.parent) {
    if (at === top) return true;
    if (at.isRoot) return false;
  }
}

/**
 * The table of places that can be found without the index: all held or pinned places, their ancestors, and a
 * bounded LRU cache of others. It has one place per (directory, name), and one inode per file.
 */
export class Places extends PlaceTable<Place> {
  readonly #inodes = new Map<number, Inode>();

  /** The inode of that number, if a place of it is in the table. */
  inode(ino: number): Inode | undefined {
    return this.#inodes.get(ino);
  }

  inodes(): IterableIterator<Inode> {
    return this.#inodes.values();
  }

  addRoot(inode: Inode): Place {
    const root = new Place(null, "/", 0, inode);
    this.count(root);
    return root;
  }

  /** Adds a place. Its name must be free in the table. */
  add(parent: Place, name: string, eid: number, inode: Inode): Place {
    return this.insert(new Place(parent, name, eid, inode));
  }

  hold(place: Place): void {
    place.inode.holds++;
    place.holds++;
    if (place.holds === 1) this.busy(place);
  }

  drop(place: Place): void {
    place.inode.holds--;
    place.holds--;
    if (place.holds === 0) this.settleAndTrim(place);
  }

  pin(place: Place): void {
    place.pins++;
    if (place.pins === 1) this.busy(place);
  }

  unpin(place: Place): void {
    place.pins--;
    if (place.pins === 0) this.settleAndTrim(place);
  }

  /** Moves a place to a new directory and name. Any place that was there must have been detached. */
  move(place: Place, parent: Place, name: string, eid: number): void {
    place.eid = eid;
    this.relocate(place, parent, name);
  }

  /** Takes a place out of the table until it is moved, because its name now belongs to another file. */
  displace(place: Place): void {
    if (place.inTable) this.leave(place);
  }

  protected override onCounted({ inode }: Place): void {
    if (inode.places++ === 0) this.#inodes.set(inode.ino, inode);
  }

  protected override onForgotten({ inode, counted }: Place): void {
    if (counted && --inode.places === 0) this.#inodes.delete(inode.ino);
  }
}
