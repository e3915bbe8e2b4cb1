import type { MachineFolders } from "../../faces/setup/mod.ts";
import { within } from "../../lib/async/pause.ts";
import { withUserFolder } from "../../node/users/mod.ts";
import { errnoOf, NineError, reasonOf, resolvePath } from "../../os/mod.ts";
import { readMounts } from "../../servers/host/mounts/mount_table.ts";

const NAMES_MAX = 1000;
const ENTRIES_MAX = 100_000;
const DISKS_MAX = 20;
const ANSWER_MS = 10_000;
const DISK_PLACES = /^\/(media|mnt|run\/media|srv)(\/|$)/;

/** Lists a folder of this machine for the picker. No call blocks, since a network disk may hang. */
export async function machineFolders(given: string): Promise<MachineFolders> {
  const path = resolvePath(withUserFolder(given));
  const found = await within(ANSWER_MS, subfoldersOf(path)).catch((thrown) => {
    throw new NineError(errnoOf(thrown), `${path} cannot be listed: ${reasonOf(thrown)}`);
  });
  if (!found) {
    throw new NineError("ETIMEDOUT", `${path} did not answer in ${ANSWER_MS / 1000} s: check its disk`);
  }
  return { path, ...found, ...disksAmong(readMounts().map(({ path }) => path)) };
}

export function disksAmong(mountPoints: readonly string[]): Pick<MachineFolders, "disks" | "moreDisks"> {
  const disks = [...new Set(mountPoints.filter((path) => DISK_PLACES.test(path)))];
  return { disks: disks.slice(0, DISKS_MAX), ...disks.length > DISKS_MAX && { moreDisks: true } };
}

async function subfoldersOf(path: string): Promise<Pick<MachineFolders, "names" | "isCut">> {
  const names: string[] = [];
  let entries = 0;
  for await (const { name, isDirectory, isSymlink } of Deno.readDir(path)) {
    if (names.length === NAMES_MAX || ++entries > ENTRIES_MAX) return { names, isCut: true };
    // A symlink that cannot be followed, for whatever reason, leads to no folder.
    const target = isSymlink ? await Deno.stat(`${path}/${name}`).catch(() => undefined) : undefined;
    if (isDirectory || target?.isDirectory) names.push(name);
  }
  return { names, isCut: false };
}
