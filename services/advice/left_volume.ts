import { directoryIdOf, knownFolders, lastRemoved } from "../folders/known_folders.ts";
import type { VolumeHealth } from "./health.ts";
import type { GaugedStore } from "./volume_gauge.ts";

/** The removed folder whose own volume this was. Call it for a volume without folders and vaults, which is mounted `at` these paths. */
export async function leftBy(store: GaugedStore, at: readonly string[]): Promise<VolumeHealth["leftBy"]> {
  // The folders report a damaged list.
  const last = lastRemoved(await knownFolders(store.folder).catch(() => []));
  if (last === undefined || !at.includes(last.entry.path)) return undefined;
  const { entry: { folder, direction }, id, removed } = last;
  // A send-only folder lacks the files that were written through the tree.
  const isUnchanged = removed!.operation === store.log.last && direction !== "send-only";
  return { folder, isSpare: isUnchanged && id !== undefined && id === await directoryIdOf(folder) };
}
