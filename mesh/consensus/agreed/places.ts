import { Ledger, parentOf, type Refusal } from "../ledger/mod.ts";
import type { Pending } from "./agreement.ts";
import type { Draft } from "./draft.ts";

/** A name in `/agreed`, as fids hold it. */
export interface Place {
  /** Its qid.path, and its position in a listing. */
  readonly id: number;
  readonly isDirectory: boolean;
  path: string;
  parent: Place | undefined;
  readonly children: Map<string, Place> | undefined;
  isRemoved: boolean;
  /** The newest draft that is open, and the serial of the newest that was submitted. */
  draft: Draft | undefined;
  submitted: number;
  /** This node's last change of it, until that is final. */
  pending: Pending | undefined;
  /** For the next fsync. */
  refusal: Refusal | undefined;
}

/** The ledger's paths as a tree of objects, together with new files that are only drafts so far. */
export class Places {
  #nextId = 0;
  readonly root = this.detached("", true);
  readonly #byPath = new Map([["", this.root]]);
  #shown = Ledger.EMPTY;

  /** Brings the tree to a ledger, at the cost of what has changed. */
  show(ledger: Ledger): void {
    if (ledger === this.#shown) return;
    const paths = ledger.since(this.#shown, ["files"]).map(([, path]) => path).sort();
    this.#shown = ledger;
    for (const path of paths) {
      const file = ledger.get("files", path);
      const place = this.#byPath.get(path);
      const isDirectory = file?.data === undefined;
      if (place && file && place.isDirectory === isDirectory) continue;
      if (place) this.drop(place);
      if (file) this.add(path, isDirectory);
    }
  }

  /** A place that is in no listing. */
  detached(path: string, isDirectory: boolean): Place {
    return {
      id: this.#nextId++,
      isDirectory,
      path,
      parent: undefined,
      children: isDirectory ? new Map() : undefined,
      isRemoved: false,
      draft: undefined,
      submitted: 0,
      pending: undefined,
      refusal: undefined,
    };
  }

  add(path: string, isDirectory: boolean): Place {
    return this.move(this.detached(path, isDirectory), path);
  }

  move(place: Place, path: string): Place {
    this.drop(place);
    place.path = path;
    place.parent = this.#byPath.get(parentOf(path));
    place.parent?.children?.set(nameOf(place), place);
    this.#byPath.set(path, place);
    return place;
  }

  drop(place: Place): void {
    if (this.#byPath.get(place.path) !== place) return;
    for (const child of place.children?.values() ?? []) this.drop(child);
    this.#byPath.delete(place.path);
    place.parent?.children?.delete(nameOf(place));
  }
}

export function nameOf({ path }: Place): string {
  return path.slice(path.lastIndexOf("/") + 1) || "/";
}

export function pathIn(dir: Place, name: string): string {
  return dir.path === "" ? name : `${dir.path}/${name}`;
}
