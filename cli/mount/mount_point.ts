import { join } from "node:path";
import { userFolder } from "../../node/users/mod.ts";
import { dataFolder } from "../../node/users/user_folder.ts";
import { homePath, isHome } from "../base/home.ts";
import { isWithin, PROGRAM_ROOT } from "../../os/mod.ts";
import { mountedAt, realFolder } from "../../servers/host/mounts/mount_table.ts";

/** A path that a mount must not hide, and its description. */
export interface Needed {
  readonly path: string;
  readonly what: string;
}

/** The program's own folders, and the node's home: the one that `--home` names, else the user's if it exists. */
export function neededWith(option: string | undefined): Needed[] {
  const packages = Deno.env.get("DENO_DIR");
  const home = option === undefined && dataFolder() === undefined ? undefined : homePath(option);
  return [
    { path: PROGRAM_ROOT, what: "the program itself" },
    { path: Deno.execPath(), what: "Deno, which runs the program" },
    // Of an installed package it may be in the user's cache.
    ...(packages?.startsWith("/") ? [{ path: packages, what: "the program's packages" }] : []),
    ...(home !== undefined && isHome(home) ? [{ path: home, what: "the node's data directory" }] : []),
  ];
}

/** The needed path that a mount on the folder would hide, if any. */
export function hiddenBy(folder: string, needed: readonly Needed[]): Needed | undefined {
  return needed.find(({ path }) => isWithin(realFolder(path), folder));
}

const NAMES = ["tree", "lux9-tree"];
const NAMES_MAX = 20;

/**
 * A folder to suggest for a mount, as a shell takes it: one in the user's own folder that is not there yet or is empty,
 * and that hides nothing. `/mnt` where none is found, as in a folder that the user cannot enter.
 */
export function suggestedMountPoint(needed: readonly Needed[], above = userFolder() ?? "/mnt"): string {
  for (let i = 0; i < NAMES_MAX; i++) {
    const name = NAMES[i] ?? `lux9-tree${i}`;
    const folder = join(above, name);
    if (isFree(folder) && hiddenBy(realFolder(folder), needed) === undefined) {
      return above === userFolder() ? `~/${name}` : folder;
    }
  }
  return "/mnt";
}

/** Does not access a mount point: its server may hang. */
function isFree(folder: string): boolean {
  if (mountedAt(realFolder(folder))) return false;
  try {
    return Deno.readDirSync(folder)[Symbol.iterator]().next().done === true;
  } catch (thrown) {
    return thrown instanceof Deno.errors.NotFound;
  }
}

/** How many things a mount on that folder hides, for a warning. */
export function entriesIn(folder: string): number {
  return [...Deno.readDirSync(folder)].length;
}
