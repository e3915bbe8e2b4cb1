import type { Tree } from "../../../9p/mod.ts";
import { Qt } from "../../../9p/client_only.ts";
import { isWithin, NineError } from "../../../os/mod.ts";
import { readPlaces } from "./places.ts";

type Change = "Moving" | "Deleting" | "Replacing";

/** Says what the change does if the path is the top of a synced folder, or lies above one. A folder is synced by its path. */
export async function syncWarning(tree: Tree, path: string, change: Change): Promise<string | undefined> {
  // The change itself reports a path that cannot be reached.
  const attr = await tree.stat(path).catch(() => undefined);
  if (!attr || !(attr.qid.type & Qt.DIR)) return undefined;
  const synced = (await readPlaces(tree)).find((place) =>
    place.kind === "synced" && isWithin(place.path, path)
  );
  if (!synced) return undefined;
  const loss = change === "Moving" ? "" : ", and can delete its files there too";
  return `${synced.path} is synced with ${synced.folder ?? "a folder of the node's machine"}. ` +
    `${change} ${path} stops the sync and the backup of that folder${loss}`;
}

/** Throws EBUSY with that warning, for clients that cannot ask their user. `remedy` says how to go on. */
export async function checkKeepsSync(
  tree: Tree,
  path: string,
  change: Change,
  remedy: string,
): Promise<void> {
  const warning = await syncWarning(tree, path, change);
  if (warning !== undefined) throw new NineError("EBUSY", `${warning}. ${remedy}`);
}
