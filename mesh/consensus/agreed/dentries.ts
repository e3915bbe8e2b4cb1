import { Ledger, parentOf, type Refusal } from "../ledger/mod.ts";
import type { Pending } from "./agreement.ts";
import type { Draft } from "./draft.ts";

/** A name in `/agreed`, as fids hold it. */
export interface Dentry {
  /** Its qid.path, and its position in a listing. */
  readonly id: number;
  readonly isDirectory: boolean;
  path: string;
  parent: Dentry | undefined;
  readonly children: Map<string, Dentry> | undefined;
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
export class Dentries {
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
      const dentry = this.#byPath.get(path);
      const isDirectory = file?.data === undefined;
      if (dentry && file && dentry.isDirectory === isDirectory) continue;
      if (dentry) this.drop(dentry);
      if (file) this.add(path, isDirectory);
    }
  }

  /** A dentry that is in no listing. */
  detached(path: string, isDirectory: boolean): Dentry {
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

  add(path: string, isDirectory: boolean): Dentry {
    return this.move(this.detached(path, isDirectory), path);
  }

  move(dentry: Dentry, path: string): Dentry {
    this.drop(dentry);
    dentry.path = path;
    dentry.parent = this.#byPath.get(parentOf(path));
    dentry.parent?.children?.set(nameOf(dentry), dentry);
    this.#byPath.set(path, dentry);
    return dentry;
  }

  drop(dentry: Dentry): void {
    if (this.#byPath.get(dentry.path) !== dentry) return;
    for (const child of dentry.children?.values() ?? []) this.drop(child);
    this.#byPath.delete(dentry.path);
    dentry.parent?.children?.delete(nameOf(dentry));
  }
}

export function nameOf({ path }: Dentry): string {
  return path.slice(path.lastIndexOf("/") + 1) || "/";
}

export function pathIn(dir: Dentry, name: string): string {
  return dir.path === "" ? name : `${dir.path}/${name}`;
}
