import type { Tree } from "../../../9p/mod.ts";
import { mapConcurrently } from "../../../lib/async/slots.ts";
import { historyOf } from "../../client/history/mod.ts";
import { timeText } from "../language/times.ts";
import { type Entry, listEntries } from "./entries.ts";
import { placeOf, type Surroundings } from "./surroundings.ts";

/** Folders in which a removed file is looked for by its exact name. */
const FOLDERS_MAX = 500;
/** Which of a volume's earlier states are listed, counted from the latest. */
const STATES_BACK = [1, 2, 4, 16, 64];
const SEARCH_MS_MAX = 3000;

/** Files and folders that history has and the tree has not: those with these exact names, and those of a few earlier states. */
export async function goneEntries(
  tree: Tree,
  around: Surroundings,
  names: readonly string[],
): Promise<Entry[]> {
  const present = new Set(around.entries.map(({ path }) => path));
  const folders = around.entries.filter(({ isFolder }) => isFolder).slice(0, FOLDERS_MAX);
  const guesses = names.flatMap((name) =>
    name.startsWith("/") ? name : folders.map(({ path }) => `${path}/${name}`)
  );
  const gone = new Map<string, Entry>();
  await mapConcurrently(guesses.filter((path) => !present.has(path)), 16, async (path) => {
    const history = await historyOf(tree, path).catch(() => {});
    if (history?.type === "file" && history.versions.length > 0) {
      gone.set(path, { path, isFolder: false, isGone: true });
    }
  });
  // In a tree that was listed in part, an unlisted name may still be there.
  if (gone.size > 0 || !around.isComplete) return [...gone.values()];

  const deadline = performance.now() + SEARCH_MS_MAX;
  for (const { name, at: [at], snapshots } of around.volumes) {
    if (at === undefined) continue;
    const versions = (await historyOf(tree, at).catch(() => {}))?.versions ?? [];
    const states = [
      ...STATES_BACK.flatMap((back) =>
        versions[back] ? { source: versions[back].source.replace(/\/$/, "") } : []
      ),
      ...snapshots.slice(-2).reverse().map((one) => ({ source: `/snap/${name}/${one.name}` })),
    ];
    for (const { source } of states) {
      if (performance.now() > deadline) break;
      for (const { path: old, isFolder } of (await listEntries(tree, [source])).entries) {
        const path = at + old.slice(source.length);
        if (present.has(path) || gone.has(path)) continue;
        gone.set(path, { path, isFolder, isGone: true });
      }
    }
  }
  return [...gone.values()];
}

/** Adds the time of a file's state before its last change, if history has one. */
export async function withEarlier(tree: Tree, around: Surroundings, entry: Entry, now: Date): Promise<Entry> {
  const location = placeOf(around, entry.path);
  if (location === undefined || entry.isFolder) return entry;
  const { versions = [] } = await historyOf(tree, entry.path).catch(() => {}) ?? {};
  const index = Number(entry.isGone !== true);
  if (versions[index] === undefined) return entry;

  // The first whole second of that state names it, unless the state had ended by then.
  const second = new Date(Math.ceil(Date.parse(versions[index].time) / 1000) * 1000);
  const ended = index > 0 ? Date.parse(versions[index - 1].time) : now.getTime();
  const then = `/snap/${location.volume}/${second.toISOString().slice(0, 19)}Z${location.inside}`;
  const isNamed = second.getTime() + 1000 <= ended && await isThere(tree, then);
  return { ...entry, earlier: isNamed ? timeText(second) : undefined };
}

export function isThere(tree: Tree, path: string): Promise<boolean> {
  return tree.stat(path).then(() => true, () => false);
}
