/** Finds the symlinks of a folder that lead to the user's files and directories outside it. A backup stores only the links. */
import { dirname } from "node:path";
import { Slice } from "../../../../lib/async/turns.ts";
import { isWithin, joinPath } from "../../../../os/mod.ts";
import { type Mounted, readMounts } from "../../../../servers/host/mounts/mount_table.ts";
import { spellingsOf } from "../../spellings.ts";
import type { BaseIndex } from "../bases/base_index.ts";
import { attempt, type Disk } from "../disk/disk.ts";
import { linkedPath, otherShares } from "../disk/linked_directory.ts";
import { split } from "../entry.ts";
import type { OutsideLink } from "../types.ts";
import { isNamedCache } from "../ignore/exclusions.ts";
import { linkedUserData, type UserData } from "./user_data.ts";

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
    return this.#found.length > 0
      ? this.#found.map(({ path, target, isFile }) => ({ path, target, ...isFile && { isFile } }))
      : undefined;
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
    const answers = new Map<string, Promise<UserData | undefined>>();

    async function examine(path: string): Promise<Found | undefined> {
      if (isNamedCache(path)) return undefined;
      const text = attempt(() => disk.readlink(path));
      if (text === undefined) return undefined;
      const dir = joinPath(root, split(path)[0]);
      const target = linkedPath(dir, text, shares);
      if (target === undefined) return unplugged(before.get(path), text, mounts);
      const isInside = (one: string): boolean => [root, ...excluded].some((top) => isWithin(one, top));
      if (isInside(target) || spellingsOf(target, mounts).some(isInside)) return undefined;
      const mount = mounts.findLast((one) => isWithin(target, one.path))?.path ?? "/";
      const data = await answers.getOrInsertComputed(
        `${dir}\0${target}`,
        () => linkedUserData(target, dir, root, shares),
      );
      return data && { path, target, text, mount, ...data === "file" && { isFile: true } };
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
    this.#found = spread(found.sort((a, b) => depthOf(a) - depthOf(b))).sort((a, b) =>
      depthOf(a) - depthOf(b)
    );
    if (stored.length + found.length > 0) index.setMeta(KEY, JSON.stringify(this.#found));
    this.#touched.clear();
  }
}

/** Keeps links into as many directories as possible, so that a thousand links into another backup hide no gap. */
function spread(links: readonly Found[]): Found[] {
  const groups = Map.groupBy(links, ({ target }) => dirname(target));
  const ranked = [...groups.values()].flatMap((group) => group.map((link, rank) => ({ link, rank })));
  return ranked.sort((a, b) => a.rank - b.rank).slice(0, KEPT_MAX).map(({ link }) => link);
}

/** A link that dangles because its disk is unplugged still leads to files without a backup. */
function unplugged(before: Found | undefined, text: string, mounts: readonly Mounted[]): Found | undefined {
  return before?.text === text && !mounts.some(({ path }) => path === before.mount) ? before : undefined;
}
