import { looksStored } from "../../../9p/leases/mod.ts";
import type { Place } from "../place.ts";
import { type Clock, isRecent } from "./leases.ts";

/** Both FUSE clients let the kernel keep a name for a second. The rest allows for the way to the kernel and back. */
const REMEMBERED_MS = 1200;

/**
 * The names that a kernel may still remember. It resolves paths through them without another walk, so a request about
 * such a file may mean its path, even if the other node has moved the file or one of its directories since.
 */
export class RememberedNames {
  readonly #walks = new WeakMap<Place, { readonly atMs: number; readonly isLeased: boolean }>();

  constructor(readonly clock: Clock) {}

  add(place: Place, isLeased: boolean): void {
    // The names in a node's root are mount points, which nobody can move.
    const isMovable = isLeased || place.parent?.parent !== undefined && looksStored(place.qid);
    if (isMovable) this.#walks.set(place, { atMs: this.clock.nowMs(), isLeased });
  }

  /** For a name that was removed through this node, which its client knows. */
  forget(place: Place): void {
    this.#walks.delete(place);
  }

  /** Whether the other node reports a move of the place. An older node never does. */
  wasLeased(place: Place): boolean {
    return this.#walks.get(place)?.isLeased === true;
  }

  /** The remembered places on the way to a place, including the place itself, the deepest first. */
  leadingTo(place: Place): Place[] {
    const places: Place[] = [];
    for (let at = place; at.parent; at = at.parent) {
      if (isRecent(this.clock, this.#walks.get(at)?.atMs, REMEMBERED_MS)) places.push(at);
    }
    return places;
  }
}
