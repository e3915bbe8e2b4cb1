/** Finds the symlinks of a folder that lead to the user's directories outside it. A backup stores only the links. */
import { Slice } from "../../../../lib/async/turns.ts";
import { isWithin, joinPath } from "../../../../os/mod.ts";
import { type Mounted, readMounts } from "../../../../servers/host/mounts/mount_table.ts";
import type { BaseIndex } from "../bases/base_index.ts";
import { attempt, type Disk } from "../disk/disk.ts";
import { linkedDirectory, otherShares } from "../disk/linked_directory.ts";
import { split } from "../entry.ts";
import type { OutsideLink } from "../types.ts";
import { holdsUserFiles } from "./holds_user_files.ts";

const KEY = "outsideLinks";
const KEPT_MAX = 1000;

interface Found extends OutsideLink {
  /** The link's own contents. */
  readonly text: string;
  /** Where the target's file system is mounted. */
  readonly mount: string;
}

interface Surroundings {
  readonly disk: Disk;
  /** The folder's real path. */
  readonly root: string;
  /** Absolute paths that no backup has. */
  readonly excluded: readonly string[];
  readonly signal: AbortSignal;
}

export class OutsideLinks {
  #found: readonly Found[] = [];
  /** The paths at and below which links may have changed. */
  readonly #touched = new Set<string>();

  touched(path: string): void {
    if (!this.#touched.has("")) this.#touched.add(path);
  }

  list(): OutsideLink[] | undefined {
    return this.#found.length > 0 ? this.#found.map(({ path, target }) => ({ path, target })) : undefined;
  }

  /** Call at the end of a round. An ignored or excluded link has no base, so it is not found. */
  async update(index: BaseIndex, { disk, root, excluded, signal }: Surroundings): Promise<void> {
    const stored: Found[] = JSON.parse(index.meta(KEY) ?? "[]");
    const before = new Map(
      stored.filter(({ path }) => index.get(path)?.kind === "symlink").map((one) => [one.path, one]),
    );
    const tops = this.#touched.has("") ? [""] : [...this.#touched];
    const paths = new Set(tops.flatMap((top) => index.symlinksAt(top)));
    const mounts = paths.size > 0 ? readMounts() : [];
    const shares = otherShares(mounts, root);
    const answers = new Map<string, Promise<boolean>>();

    async function examine(path: string): Promise<Found | undefined> {
      const text = attempt(() => disk.readlink(path));
      if (text === undefined) return undefined;
      const dir = joinPath(root, split(path)[0]);
      const target = linkedDirectory(dir, text, shares);
      if (target === undefined) return unplugged(before.get(path), text, mounts);
      if ([root, ...excluded].some((top) => isWithin(target, top))) return undefined;
      const mount = mounts.findLast((one) => isWithin(target, one.path))?.path ?? "/";
      const share = [...shares].find((one) => isWithin(target, one));
      const isGap = answers.getOrInsertComputed(
        `${dir}\0${target}`,
        () => holdsUserFiles(target, dir, share),
      );
      return await isGap ? { path, target, text, mount } : undefined;
    }

    const found = [...before.values()].filter(({ path }) => !paths.has(path) && !tops.includes(""));
    const slice = new Slice();
    for (const path of paths) {
      signal.throwIfAborted();
      const link = await examine(path);
      if (link) found.push(link);
      await slice.yieldIfDue();
    }
    const depthOf = ({ path }: Found): number => path.split("/").length;
    this.#found = found.sort((a, b) => depthOf(a) - depthOf(b)).slice(0, KEPT_MAX);
    if (stored.length + found.length > 0) index.setMeta(KEY, JSON.stringify(this.#found));
    this.#touched.clear();
  }
}

/** A link that dangles because its disk is unplugged still leads to files without a backup. */
function unplugged(before: Found | undefined, text: string, mounts: readonly Mounted[]): Found | undefined {
  return before?.text === text && !mounts.some(({ path }) => path === before.mount) ? before : undefined;
}
