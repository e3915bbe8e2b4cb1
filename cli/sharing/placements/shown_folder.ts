import type { Tree } from "../../../9p/mod.ts";
import { unmount } from "../../mount/unmount.ts";
import { connectIfRunning, type ConnectOptions } from "../../base/connect.ts";
import { homeOf } from "../../base/home.ts";
import { Exit } from "../../base/exit.ts";
import { isMounted, mountPlacement } from "./mounting.ts";
import {
  isCommitted,
  lockPlacements,
  type Placement,
  readPlacements,
  removePlacement,
  writePlacement,
} from "./placements.ts";
import { volumesOf } from "../../../faces/client/control/mod.ts";

/** The folder that shows the volume with that id, if one does. A node that is reached by its address has no home here. */
export function placementOf(home: string | undefined, volume: string | undefined): Placement | undefined {
  if (home === undefined) return undefined;
  return readPlacements(home).find((one) => one.volume === volume && isCommitted(one));
}

/**
 * Unmounts a folder while `act` renames or replaces its volume, and remounts it even after an error. The folder then shows
 * the volume whose id `act` returned, else the previous volume under its current name.
 */
export async function whileUnmounted(
  tree: Tree,
  home: string,
  placement: Placement,
  act: () => Promise<string | void>,
): Promise<void> {
  using _lock = lockPlacements(home);
  if (isMounted(home, placement)) {
    await unmount(placement.folder, false, "leave the folder, and close its files");
  }
  let volume = placement.volume;
  try {
    volume = await act() ?? volume;
  } finally {
    const found = (await volumesOf(tree)).find((one) => one.volume === volume);
    const next = { ...placement, volume, name: found?.name ?? placement.name, terms: undefined };
    writePlacement(home, next);
    if (next.name !== placement.name) removePlacement(home, placement);
    if (found !== undefined && await isUp(home)) await mountPlacement(tree, home, next);
  }
}

/** Its volume is deleted: the mount point goes, too. */
export async function removeShownFolder(home: string, placement: Placement): Promise<void> {
  using _lock = lockPlacements(home);
  if (isMounted(home, placement)) await unmount(placement.folder, true);
  removePlacement(home, placement);
  // Only an empty folder can be removed so.
  await Deno.remove(placement.folder).catch(() => {});
}

/** A node that runs for one command serves no mounts. */
async function isUp(home: string): Promise<boolean> {
  await using tree = await connectIfRunning({ home });
  return tree !== undefined;
}

/** The home of a command with `--in-place`, which mounts on this machine. */
export function homeForPlacement({ addr, aname, home }: ConnectOptions): string {
  if (addr === undefined && aname === undefined) return homeOf(home);
  throw new Exit(
    "usage",
    "--in-place needs a node of this machine: name it with --home, without --addr and --aname",
  );
}
