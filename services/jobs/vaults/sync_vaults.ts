import type { Tree } from "../../../9p/mod.ts";
import { volumesOf } from "../../../faces/client/control/mod.ts";
import type { StandingProblem } from "../../../lib/stages/mod.ts";
import { isWithin } from "../../../os/mod.ts";
import { folderProblems, unsentChangesProblem } from "../../folders/folder_verdict.ts";
import type { FolderRow } from "../../folders/settings.ts";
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

/** The standing problems that keep folders' files from their volumes, by the names of these volumes. */
export async function folderProblemsOf(
  tree: Tree,
): Promise<Map<string | undefined, Synced["folderProblems"]>> {
  const rows = await foldersOf(tree);
  const problems = rows.flatMap((row) => problemsOf(row, rows).map((problem) => ({ problem, row })));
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

function problemsOf(row: FolderRow, all: readonly FolderRow[]): StandingProblem[] {
  if (row.direction !== "receive-only") return folderProblems(row);
  // Only a backup folder can lie around another folder, and it reads the changes from the disk.
  const isNested = all.some((outer) => outer !== row && isWithin(row.folder, outer.folder));
  const unsent = isNested ? undefined : unsentChangesProblem(row);
  return unsent ? [unsent] : [];
}
