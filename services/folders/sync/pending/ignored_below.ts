import { isWithin } from "../../../../os/mod.ts";
import { split } from "../entry.ts";
import type { Marks } from "./marks.ts";
import type { IgnoredNames } from "../types.ts";

export const SHOWN_NAMES_MAX = 10;
/** More than are shown, so that not every deletion needs a scan. */
const KEPT_NAMES_MAX = 30;
const LISTED_DIRECTORIES_MAX = 1000;

interface Sample {
  readonly paths: Set<string>;
  /** The paths that the running pass looks at again, and has not found yet. */
  readonly doubted: Set<string>;
  hasDropped: boolean;
}

/**
 * A sample of the names that each ignore file of a folder keeps out, so that the status can say what a backup lacks.
 * The samples are not stored: the scan at a start finds them again.
 */
export class IgnoredBelow {
  /** By the directory of the ignore file. */
  readonly #samples = new Map<string, Sample>();

  /** Has the pass look again at each name that may have changed, or whose directory may have. */
  begin(marks: Marks): void {
    const isMarked = (path: string): boolean => marks.covers(path) || path !== "" && isMarked(split(path)[0]);
    for (const { paths, doubted } of this.#samples.values()) {
      for (const path of paths) if (isMarked(path)) doubted.add(path);
      for (const path of doubted) marks.add(path, 0);
    }
  }

  /** The rules of a directory may have changed, and the pass looks at everything in it. */
  doubtBelow(dir: string): void {
    for (const { paths, doubted } of this.#samples.values()) {
      for (const path of paths) if (isWithin(`/${path}`, `/${dir}`)) doubted.add(path);
    }
  }

  found(path: string, dir: string): void {
    const sample = this.#samples.getOrInsertComputed(
      dir,
      () => ({ paths: new Set(), doubted: new Set(), hasDropped: false }),
    );
    sample.doubted.delete(path);
    if (sample.paths.size < KEPT_NAMES_MAX) sample.paths.add(path);
    else if (!sample.paths.has(path)) sample.hasDropped = true;
  }

  /** Returns the directories that need a scan, since their samples have run low and there may be further names. */
  end(): string[] {
    const unsure: string[] = [];
    for (const [dir, sample] of this.#samples) {
      for (const path of sample.doubted) sample.paths.delete(path);
      sample.doubted.clear();
      if (sample.hasDropped && sample.paths.size <= SHOWN_NAMES_MAX) {
        sample.hasDropped = false;
        unsure.push(dir);
      }
      if (sample.paths.size === 0) this.#samples.delete(dir);
    }
    return unsure;
  }

  /** The directories nearest to the top come first. */
  list(): IgnoredNames[] | undefined {
    if (this.#samples.size === 0) return undefined;
    const all = Array.from(this.#samples, ([dir, { paths }]) => ({
      dir,
      paths: [...paths].sort().slice(0, SHOWN_NAMES_MAX),
      hasMore: paths.size > SHOWN_NAMES_MAX,
    }));
    const depthOf = ({ dir }: IgnoredNames) => dir.split("/").length;
    return all.sort((a, b) => depthOf(a) - depthOf(b)).slice(0, LISTED_DIRECTORIES_MAX);
  }
}
