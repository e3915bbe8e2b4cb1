import { namesOf, pathOf, type Tree } from "../../9p/mod.ts";
import { differencesOf, historyOf } from "../../faces/client/history/mod.ts";
import { type Files, isPartName } from "../../faces/files/mod.ts";
import { isWithin, NineError } from "../../os/mod.ts";
import type { Difference } from "../../state/store/mod.ts";

/** The kept states of a path, which need not exist any more. */
export interface Past {
  readonly path: string;
  readonly volume: string;
  /** From the volume's root; empty for the root. */
  readonly inside: string;
  /** The changes of the nearest existing folder, newest first. The first is the present. */
  readonly moments: readonly { readonly name: string; readonly time: string }[];
  /** There are older ones. */
  readonly more: boolean;
}

/** One change at or below the path. */
export interface Step {
  /** The moment before it. */
  readonly before: string;
  readonly time: string;
  /** Relative to the path: empty for the path itself, else with a slash in front. */
  readonly differences: readonly Difference[];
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
  const moments = versions.map(({ source, time }) => ({ name: namesOf(source)[2], time }));
  return { path, volume, inside: folder.map((name) => `/${name}`).join("") + below, moments, more };
}

/** The path as it was at a moment, below `/snap`. */
export function pathAt({ volume, inside }: Past, moment: string): string {
  return `/snap/${volume}/${moment}${inside}`;
}

/** Newest first. */
export async function* stepsOf(tree: Tree, { volume, inside, moments }: Past): AsyncGenerator<Step> {
  for (const [i, { name: before }] of moments.slice(1).entries()) {
    const differences = (await differencesOf(tree, volume, before, moments[i].name))
      .filter((one) => isWithin(one.path, inside) && (one.kind !== "changed" || one.what.join() !== "time"))
      .map((one) => ({ ...one, path: one.path.slice(inside.length) }))
      .filter((one) => !one.path.split("/").some(isPartName));
    if (differences.length > 0) yield { before, time: moments[i].time, differences };
  }
}

/** The targets of a step's renames. Many programs save by renaming a new file over the old one, which shows as a removal. */
export function renameTargets(differences: readonly Difference[]): Set<string> {
  return new Set(differences.filter(({ kind }) => kind === "moved").map(({ path }) => path));
}
