import { NEW_DIRECTORY_MS } from "../../../9p/client_only.ts";
import type { Inode } from "../inodes.ts";
import { RECIPE_SUFFIX } from "../listing_offsets.ts";

/** The node has to say whether a longer name is missing or too long. */
const NAME_LENGTH_MAX = 80;
/** For all directories together. Those that were listed first are forgotten first. */
const NAMES_MAX = 200_000;

interface Names {
  readonly set: Set<string>;
  /** False while the directory is being listed. */
  isComplete: boolean;
  /** For a directory that this mount has made. */
  readonly made?: Making;
}

/** The start of a request for a new directory. */
export interface Making {
  readonly pid: number;
  readonly epoch: number;
  readonly startMs: number;
}

/**
 * The names that the directories of a mount may have, as far as it has heard. The kernel looks up each name before it creates
 * it, and compilers and git ask for many that are missing. A set may have too many names, but never too few.
 */
export class KnownNames {
  readonly #directories = new Map<Inode, Names>();
  #count = 0;

  /**
   * Call it before a listing is asked for, so that no name is missed that arrives meanwhile. The function that it returns takes
   * the entries, or undefined if the node does not report the directory's changes.
   */
  listing(dir: Inode): (entries: readonly { readonly name: string }[] | undefined) => void {
    const names = this.#begin(dir, { set: new Set(), isComplete: false });
    return (entries) => {
      if (this.#directories.get(dir) !== names) return;
      if (!entries || entries.length > NAMES_MAX / 2) return this.#forget(dir);
      for (const { name } of entries) this.add(dir, name);
      names.isComplete = true;
    };
  }

  /** The directory is new, and no invalidation has arrived since it was asked for. */
  made(dir: Inode, made: Making): void {
    this.#begin(dir, { set: new Set(), isComplete: true, made });
  }

  /** For a change by this mount, call it before the request, which may fail after it has taken effect. */
  add(dir: Inode, name: string): void {
    const set = this.#directories.get(dir)?.set;
    if (set === undefined || set.has(name)) return;
    set.add(name);
    this.#grow();
  }

  delete(dir: Inode, name: string): void {
    if (this.#directories.get(dir)?.set.delete(name)) this.#count--;
  }

  clear(): void {
    this.#directories.clear();
    this.#count = 0;
  }

  /** The output of a recipe comes and goes without a report, so the node is asked for it. */
  lacks(dir: Inode, name: string): boolean {
    const names = this.#directories.get(dir);
    return names?.isComplete === true && name.length <= NAME_LENGTH_MAX && !names.set.has(name) &&
      !names.set.has(name + RECIPE_SUFFIX);
  }

  /** Whether this thread has just made the directory, so that the node delays its reply to others who add a name there. */
  isGuarded(dir: Inode, pid: number, epoch: number): boolean {
    const made = this.#directories.get(dir)?.made;
    return made?.pid === pid && made.epoch === epoch && performance.now() < made.startMs + NEW_DIRECTORY_MS;
  }

  #begin(dir: Inode, names: Names): Names {
    this.#forget(dir);
    this.#directories.set(dir, names);
    this.#grow();
    return names;
  }

  /** An empty directory counts as one name. */
  #grow(): void {
    if (++this.#count > NAMES_MAX) this.#forget(this.#directories.keys().next().value!);
  }

  #forget(dir: Inode): void {
    const names = this.#directories.get(dir);
    if (names) this.#count -= names.set.size + 1;
    this.#directories.delete(dir);
  }
}
