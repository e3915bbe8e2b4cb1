import { evictOldest } from "./evict_oldest.ts";

/** One name of a file in a directory. */
interface Named<Place> {
  parent: Place;
  name: string;
  children: Map<string, Place> | undefined;
  inTable: boolean;
  counted: boolean;
  readonly holds: number;
  readonly pins?: number;
  readonly removed: boolean;
  readonly isRoot: boolean;
}

/** A file server's cache of names: all held or pinned places, their ancestors, and at most `idleMax` others. */
export abstract class PlaceTable<Place extends Named<Place>> {
  /** The places that are not held, not pinned and have no children, least recently used first. */
  readonly #idle = new Set<Place>();

  constructor(readonly idleMax: number) {}

  /** The place begins to count as one of its inode's places. */
  protected abstract onCounted(place: Place): void;
  /** The place has left the table, and nothing needs it. Its `counted` is cleared afterwards. */
  protected abstract onForgotten(place: Place): void;

  /** Marks the place as recently used. */
  refresh(place: Place): void {
    if (this.#idle.delete(place)) this.#idle.add(place);
  }

  /** Takes a removed name out of the table. Its holders keep the place, but no walk leads to it. */
  detach(place: Place): void {
    if (place.inTable) this.leave(place);
    this.#settle(place);
  }

  protected insert(place: Place): Place {
    this.count(place);
    this.#enter(place);
    this.trim();
    return place;
  }

  protected relocate(place: Place, parent: Place, name: string): void {
    if (place.inTable) this.leave(place);
    place.parent = parent;
    place.name = name;
    this.count(place);
    this.#enter(place);
  }

  protected busy(place: Place): void {
    this.#idle.delete(place);
    if (place.counted || place.removed) return;
    // The place was evicted since the walk. Put it back, unless its name has been taken.
    this.count(place);
    if (!place.parent.children?.has(place.name)) this.#enter(place);
  }

  protected count(place: Place): void {
    if (place.counted) return;
    place.counted = true;
    this.onCounted(place);
  }

  protected leave(place: Place): void {
    place.inTable = false;
    this.#idle.delete(place);
    place.parent.children!.delete(place.name);
    this.#settle(place.parent);
  }

  protected settleAndTrim(place: Place): void {
    this.#settle(place);
    this.trim();
  }

  protected trim(idleMax = this.idleMax): void {
    evictOldest(this.#idle, idleMax, this.#evict);
  }

  #enter(place: Place): void {
    const { parent } = place;
    parent.children ??= new Map();
    parent.children.set(place.name, place);
    place.inTable = true;
    this.#idle.delete(parent);
    this.#settle(place);
  }

  /** If a place is no longer needed, queues it for eviction, or forgets it if it is not in the table. */
  #settle(place: Place): void {
    if (place.holds > 0 || (place.pins ?? 0) > 0 || place.isRoot) return;
    if (place.children !== undefined && place.children.size > 0) return;
    if (place.inTable) this.#idle.add(place);
    else this.#forget(place);
  }

  readonly #evict = (place: Place): void => {
    this.leave(place);
    this.#forget(place);
  };

  #forget(place: Place): void {
    this.onForgotten(place);
    place.counted = false;
  }
}
