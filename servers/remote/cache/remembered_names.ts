import { Qt } from "../../../9p/mod.ts";
import type { Place } from "../place.ts";
import { type Clock, isRecent } from "./leases.ts";

/** Both FUSE clients let the kernel keep a name for a second. The rest allows for the way to the kernel and back. */
const REMEMBERED_MS = 1200;

/**
 * The directories whose names a kernel may still remember. It resolves paths through them without another walk, so a
 * request in such a directory may mean its path, even if the other node has moved the directory since.
 */
export class RememberedNames {
  readonly #walkedMs = new WeakMap<Place, number>();

  constructor(readonly clock: Clock) {}

  add(place: Place): void {
    if (place.qid.type & Qt.DIR) this.#walkedMs.set(place, this.clock.nowMs());
  }

  /** For a directory that was removed through this node, which its client knows. */
  forget(place: Place): void {
    this.#walkedMs.delete(place);
  }

  /** The remembered directories on the way to a place, including the place itself, the deepest first. */
  leadingTo(place: Place): Place[] {
    const directories: Place[] = [];
    for (let at = place; at.parent; at = at.parent) {
      if (isRecent(this.clock, this.#walkedMs.get(at), REMEMBERED_MS)) directories.push(at);
    }
    return directories;
  }
}
