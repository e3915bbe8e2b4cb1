import { type Named, ROOT_INO } from "../../../state/store/mod.ts";
import { NineError } from "../../../os/mod.ts";
import type { Inode } from "./inode.ts";
import type { Place } from "./place.ts";
import type { Tree } from "./tree.ts";

const DEPTH_MAX = 10_000;

/**
 * Updates the tree in memory after a restore or a merge has changed the index. No operation is pending, apart
 * from contents that are settled anyway. A held place follows its file to its new name. `changed` has the
 * changed files, and the directories whose names changed. Without it, everything is reloaded.
 */
export function reload(tree: Tree, changed?: ReadonlySet<number>): void {
  const { index } = tree.store;
  const displaced: Place[] = [];
  const isChanged = ({ ino }: Inode) => changed === undefined || changed.has(ino);
  for (const place of placesBelow(tree.root)) {
    if (!isChanged(place.inode) && !isChanged(place.parent.inode)) continue;
    const edge = index.edge(place.parent.inode.ino, place.name);
    if (edge?.ino === place.inode.ino) place.eid = edge.eid;
    else displaced.push(place);
  }
  for (const inode of tree.places.inodes()) {
    if (!isChanged(inode)) continue;
    const row = index.node(inode.ino);
    inode.xattrs.clear();
    if (row !== undefined) inode.reload(row);
    else {
      // The file was not held when the Worker deleted it. A client that holds it by now keeps its last
      // contents.
      const last = inode.holds > 0 && inode.contents && index.past.history(inode.ino, 1).at(0)?.node;
      if (last) inode.contents!.replace(last.content, last.size);
      inode.nlink = 0;
      inode.isForgotten = true;
    }
  }
  // Take all out before moving any, since two may have swapped names.
  for (const place of displaced) tree.places.displace(place);
  const following = new PlaceFollower(tree, displaced);
  for (const place of displaced) following.follow(place);
  for (const place of displaced) {
    if (place.inTable) continue;
    place.removed = true;
    tree.places.detach(place);
    // The file was held when the Worker unlinked it, but may have been dropped since.
    try {
      tree.forgetIfUnused(place);
    } catch (thrown) {
      // If the log refuses the operation, the orphan is deleted at the next start.
      if (!(thrown instanceof NineError)) throw thrown;
    }
  }
}

function* placesBelow(top: Place): Generator<Place> {
  for (const place of top.children?.values() ?? []) {
    yield place;
    yield* placesBelow(place);
  }
}

/**
 * Moves displaced places that are still needed to a free name of their file, directories before their
 * children.
 */
class PlaceFollower {
  readonly #tree: Tree;
  readonly #directories = new Map<number, Place>();

  constructor(tree: Tree, displaced: readonly Place[]) {
    this.#tree = tree;
    for (const place of displaced) {
      if (place.inode.isDirectory && isNeeded(place)) this.#directories.set(place.inode.ino, place);
    }
  }

  follow(place: Place): void {
    if (place.inTable || !isNeeded(place)) return;
    this.#directories.delete(place.inode.ino);
    for (const { parent, name, eid } of this.#namesOf(place.inode.ino)) {
      const dir = this.#placeOf(parent, 0);
      if (dir === undefined || dir.children?.has(name)) continue;
      return this.#tree.places.move(place, dir, name, eid);
    }
  }

  /** Finds a directory's place, and enters it into the table. */
  #placeOf(ino: number, depth: number): Place | undefined {
    if (ino === ROOT_INO) return this.#tree.root;
    const own = this.#directories.get(ino);
    if (own !== undefined) {
      this.follow(own);
      return own;
    }
    const [edge] = this.#namesOf(ino);
    if (edge === undefined || depth > DEPTH_MAX) return undefined;
    const above = this.#placeOf(edge.parent, depth + 1);
    return above && this.#tree.child(above, edge.name);
  }

  #namesOf(ino: number): readonly Named[] {
    const { index } = this.#tree.store;
    return index.changes.namesOf(ino, index.seq);
  }
}

function isNeeded(place: Place): boolean {
  return place.holds > 0 || place.pins > 0 || (place.children?.size ?? 0) > 0;
}
