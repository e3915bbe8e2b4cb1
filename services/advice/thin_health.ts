import type { FolderFacts, Gap } from "../../lib/stages/mod.ts";
import { joinPath } from "../../os/mod.ts";
import type { VolumeStore } from "../../state/volume/mod.ts";
import type { VolumeHealth } from "./health.ts";
import { namesTo } from "./names_to.ts";

/** The thin folders that a volume cannot count on. `place` is where the volume is mounted. */
export function thinHealth(
  { thin, index }: Pick<VolumeStore, "thin" | "index">,
  place: string | undefined,
  folders: readonly FolderFacts[],
): Pick<VolumeHealth, "gaps" | "detachedFolders"> {
  const away = thin.away();
  const stateOf = (folder: string) => folders.find((one) => one.folder === folder)?.state;
  const detachedFolders = thin.roots().filter(({ folder }) => away.includes(folder) && !stateOf(folder)).map(
    ({ folder, ino }) => {
      const inside = namesTo(index, ino).join("/");
      return { folder, path: place && (inside === "" ? place : joinPath(place, inside)) };
    },
  );
  const gap: Gap = {
    stage: "volume",
    state: "incomplete",
    reason: "its thin folder is missing or no longer synced",
  };
  if (detachedFolders.length > 0) return { gaps: [gap], detachedFolders };
  return { gaps: away.some((folder) => stateOf(folder) === "missing") ? [gap] : [] };
}
