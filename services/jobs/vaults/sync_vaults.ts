import type { Tree } from "../../../9p/mod.ts";
import { volumesOf } from "../../../faces/client/control/mod.ts";
import { isWithin } from "../../../os/mod.ts";
import { folderProblems } from "../../folders/folder_verdict.ts";
import { foldersOf } from "../folders/folder_files.ts";
import type { FrontEnd } from "../front_end.ts";
import { askVaults } from "./client.ts";
import type { Synced } from "./report_synced.ts";

/** Updates the vaults of one volume, or of all. */
export async function syncVaults(
  ui: FrontEnd,
  tree: Tree,
  request: { volume?: string; heals?: boolean },
): Promise<Synced[]> {
  const rows = await askVaults<Synced[]>(ui, tree, { do: "sync", ...request });
  const byVolume = await folderProblemsOf(tree);
  return rows.map((row) =>
    byVolume.has(row.volume) ? { ...row, folderProblems: byVolume.get(row.volume) } : row
  );
}

/** The standing problems of the folders that send, by the names of their volumes. */
export async function folderProblemsOf(
  tree: Tree,
): Promise<Map<string | undefined, Synced["folderProblems"]>> {
  const sending = (await foldersOf(tree)).filter(({ direction }) => direction !== "receive-only");
  const problems = sending.flatMap((row) => folderProblems(row).map((problem) => ({ problem, row })));
  const byVolume = new Map<string, NonNullable<Synced["folderProblems"]>[number][]>();
  if (problems.length === 0) return byVolume;
  const places = (await volumesOf(tree)).flatMap(({ name, at }) => at.map((place) => ({ name, place })))
    // A volume may be mounted inside another.
    .sort((a, b) => b.place.length - a.place.length);
  for (const { problem, row } of problems) {
    const volume = places.find(({ place }) => isWithin(row.path, place))?.name;
    if (volume !== undefined) byVolume.getOrInsert(volume, []).push({ ...problem, folder: row.folder });
  }
  return byVolume;
}
