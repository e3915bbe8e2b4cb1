import { type FileInfo, hasStatus } from "../base/api.ts";
import { h } from "../base/dom.ts";
import { isWithin } from "../base/paths.ts";
import { placeOf, readPlaces } from "../base/places.ts";
import { visible } from "../base/words.ts";

/** A warning if an entry is the top of a synced folder, or lies above one. The node changes those only with `force`. */
export async function syncWarning(
  entries: readonly FileInfo[],
  change: "Renaming" | "Moving" | "Deleting",
): Promise<HTMLElement | undefined> {
  // Offline, the change goes without `force`, so the node refuses it later.
  const places = await readPlaces().catch((thrown) => hasStatus(thrown, 0) ? [] : Promise.reject(thrown));
  const synced = places.filter(({ path, kind }) =>
    kind === "synced" && entries.some((one) => isWithin(path, one.path))
  );
  if (synced.length === 0) return undefined;
  return h(
    "p",
    { class: "failure" },
    synced.map(({ path, folder }) =>
      visible(`${path} is synced with ${folder ?? "a folder of the node's machine"}. `)
    ),
    `${change} it stops the sync and the backup of that folder`,
    change === "Deleting" ? ", and can delete the files there too." : ", until it has its old path again.",
  );
}

/** Says whether these entries can be restored after a deletion. */
export function deletionText(entries: readonly FileInfo[]): string {
  const histories = entries.map(({ path }) => placeOf(path)?.hasHistory);
  if (histories.every((one) => one === true)) return "You can get this back from the folder's history.";
  return histories.every((one) => one === false)
    ? "This folder keeps no history, so you cannot undo this."
    : "Some of this may have no history, and would be gone for good.";
}
