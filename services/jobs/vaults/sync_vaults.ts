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
  const sending = (await foldersOf(tree)).filter(({ direction }) => direction !== "receive-only");
  const problems = sending.flatMap((row) => folderProblems(row).map((problem) => ({ problem, row })));
  if (problems.length === 0) return rows;
  const places = (await volumesOf(tree)).flatMap(({ name, at }) => at.map((place) => ({ name, place })))
    // A volume may be mounted inside another.
    .sort((a, b) => b.place.length - a.place.length);
  return rows.map((synced) => {
    const own = problems.filter(({ row }) =>
      places.find(({ place }) => isWithin(row.path, place))?.name === synced.volume
    );
    if (own.length === 0) return synced;
    return { ...synced, folderProblems: own.map(({ problem, row }) => ({ ...problem, folder: row.folder })) };
  });
}
