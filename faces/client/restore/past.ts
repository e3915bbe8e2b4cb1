import { namesOf, pathOf, type Tree } from "../../../9p/mod.ts";
import { differencesOf, historyOf } from "../history/mod.ts";
import { type Files, isPartName } from "../files/mod.ts";
import { ignoreErrno, isWithin, NineError } from "../../../os/mod.ts";
import type { Difference } from "../../../state/store/mod.ts";
import { ask } from "../control/mod.ts";
import type { Moments } from "../../../servers/volume/mod.ts";

/** So many moments fit into one line for the node, beside the longest path. */
const MOMENTS_AT_ONCE = 150;

/** The kept states of a path, which need not exist any more. */
export interface Past {
  readonly path: string;
  readonly volume: string;
  /** From the volume's root; empty for the root. */
  readonly inside: string;
  /** The changes of the folder, or of the nearest existing one above a file, newest first. The first is the present. */
  readonly moments: readonly Moment[];
  /** There are older ones. */
  readonly more: boolean;
}

/** A state of the volume. */
export interface Moment {
  /** Below `/snap/VOLUME`. */
  readonly name: string;
  readonly time: string;
  /** The path from the volume's root as it was then, before any later rename. */
  readonly inside: string;
}

/** One change at or below the path. */
export interface Step {
  /** The moment before it. */
  readonly before: Moment;
  readonly time: string;
  /** Relative to the path: empty for the path itself, else with a slash in front. */
  readonly differences: readonly Difference[];
  /** Where the path of a difference leads now, after the renames of the folders above it. */
  presentPath(path: string): string;
}

export async function pastOf(files: Files, path: string): Promise<Past> {
  const names = namesOf(path);
  let below = "";
  while ((await files.find(pathOf(names), { follow: below !== "" }))?.type !== "directory") {
    below = `/${names.pop()}${below}`;
  }
  const { versions, more } = await historyOf(files.tree, pathOf(names));
  if (versions.length === 0) throw new NineError("ENODATA", `No version of ${path} is kept yet`);
  const [, volume, , ...folder] = namesOf(versions[0].source);
  const inside = folder.map((name) => `/${name}`).join("") + below;
  if (below !== "" && !await files.find(path, { follow: false })) {
    // The removal of a folder may have taken many more changes than its parent lists.
    const removed = await query<Pick<Moments, "moments" | "more">>(files.tree, ["removed", volume, inside]);
    if (removed?.moments.length) {
      const moments = removed.moments.map(({ record, time, path }) => (
        { name: `@${record}`, time, inside: path ?? inside }
      ));
      return { path, volume, inside, moments, more: removed.more };
    }
  }
  const listed = versions.map(({ source, time }) => ({ name: namesOf(source)[2], time }));
  return {
    path,
    volume,
    inside,
    moments: await resolveMoments(files.tree, { volume, inside }, listed),
    more,
  };
}

/** Asks the node when these states were, and where the path was in each. */
export async function resolveMoments(
  tree: Tree,
  { volume, inside }: Pick<Past, "volume" | "inside">,
  states: readonly Omit<Moment, "inside">[],
): Promise<Moment[]> {
  const moments: Moment[] = [];
  while (moments.length < states.length) {
    const some = states.slice(moments.length, moments.length + MOMENTS_AT_ONCE);
    const words = ["moments", volume, inside || "/", ...some.map(({ name }) => name)];
    const found = await query<(Moments["moments"][number] | null)[]>(tree, words) ?? [];
    for (const [i, { name, time }] of some.entries()) {
      moments.push({ name, time: found[i]?.time ?? time, inside: found[i]?.path ?? inside });
    }
  }
  return moments;
}

/** Undefined for any user but the owner. Renames are not followed then. */
async function query<Answer>(tree: Tree, words: readonly string[]): Promise<Answer | undefined> {
  const text = await ignoreErrno(["ENOENT", "EACCES"], ask(tree, words, "/volumes.query"));
  return text === undefined ? undefined : JSON.parse(text);
}

/** The past of a name inside the folder. `below` begins with a slash. */
export function pastBelow(past: Past, below: string): Past {
  const moments = past.moments.map((moment) => ({ ...moment, inside: moment.inside + below }));
  return { ...past, path: past.path + below, inside: past.inside + below, moments };
}

/** The path as it was at a moment, below `/snap`. */
export function pathAt({ volume }: Past, { name, inside }: Moment): string {
  return `/snap/${volume}/${name}${inside}`;
}

/** Newest first. */
export async function* stepsOf(tree: Tree, { volume, moments }: Past): AsyncGenerator<Step> {
  /** The renames within the path, one map for each step, from this one on. */
  const renames: ReadonlyMap<string, string>[] = [];
  const presentPath = (path: string): string => renames.reduce(afterRenames, path);
  for (const [i, before] of moments.slice(1).entries()) {
    const after = moments[i];
    const differences: Difference[] = [];
    const renamed = new Map<string, string>();
    for (const one of await differencesOf(tree, volume, before.name, after.name)) {
      // Only a removed name is given as it was before the step.
      const { inside } = one.kind === "removed" ? before : after;
      if (!isWithin(one.path, inside) || one.kind === "changed" && one.what.join() === "time") continue;
      const path = one.path.slice(inside.length);
      if (path.split("/").some(isPartName)) continue;
      if (one.kind === "moved" && isWithin(one.from, before.inside)) {
        // The rename of the path itself changes nothing in it.
        if (path === "" && one.from === before.inside) continue;
        renamed.set(one.from.slice(before.inside.length), path);
      }
      differences.push({ ...one, path });
    }
    if (renamed.size > 0) renames.unshift(renamed);
    if (differences.length > 0) yield { before, time: after.time, differences, presentPath };
  }
}

/** Applies the rename of the nearest folder above the path. */
function afterRenames(path: string, renamed: ReadonlyMap<string, string>): string {
  for (let end = path.lastIndexOf("/"); end > 0; end = path.lastIndexOf("/", end - 1)) {
    const folder = renamed.get(path.slice(0, end));
    if (folder !== undefined) return folder + path.slice(end);
  }
  return path;
}

/** The targets of a step's renames. Many programs save by renaming a new file over the old one, which shows as a removal. */
export function renameTargets(differences: readonly Difference[]): Set<string> {
  return new Set(differences.filter(({ kind }) => kind === "moved").map(({ path }) => path));
}
