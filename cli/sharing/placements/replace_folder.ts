import { createVolumeFor } from "../../../services/jobs/folders/privacy.ts";
import { copyIntoVolume } from "../copy_into_volume.ts";
import { loadIgnoredFiles } from "../load_ignored_files.ts";
import { accessSync, constants, lstatSync } from "node:fs";
import { dirname } from "node:path";
import type { CopyLocation, Tree } from "../../../9p/mod.ts";
import { readMounts } from "../../../servers/host/mod.ts";
import { keepLocal } from "../../../services/jobs/sharing/keep_local.ts";
import { order, volumeOf, volumesOf } from "../../../faces/client/control/mod.ts";
import { machineSide } from "../../copy/machine_side.ts";
import { Exit } from "../../base/exit.ts";
import { meshStatusOf } from "../../../services/jobs/mesh/order_mesh.ts";
import { fuseMissing } from "../../mount/fuse_missing.ts";
import { hiddenBy, neededWith } from "../../mount/mount_point.ts";
import { print, visible, warn } from "../../base/output.ts";
import { removeTree } from "../../base/tree_paths.ts";
import { isWithin } from "../../../os/mod.ts";
import { changedPaths, residentsOf, stampsOf, writersIn } from "./activity.ts";
import { adviceFor, mountPlacement, openMountPoint, pathOfVolume } from "./mounting.ts";
import {
  asideOf,
  inodeOf,
  isCommitted,
  lockPlacements,
  type Placement,
  readPlacements,
  removePlacement,
  renameDurably,
  writePlacement,
} from "./placements.ts";

export interface Replacement {
  readonly home: string;
  /** A `realFolder`. */
  readonly folder: string;
  /** The volume's name, where the user chose one. */
  readonly as?: string;
  readonly terms?: Placement["terms"];
  readonly usualName: string;
  readonly local?: readonly string[];
}

/**
 * Puts a volume in the place of a folder, or goes on where an earlier call stopped.
 *
 * 1. The original files are only read. One rename moves all of them to `DIR.before`.
 * 2. Before that rename the folder counts, and the volume is a draft. After it the volume counts.
 * 3. The volume and its placement are on disk before the rename.
 */
export async function replaceFolder(tree: Tree, replacement: Replacement): Promise<Placement> {
  const { home, folder, as, usualName, local } = replacement;
  using _lock = lockPlacements(home);
  const begun = readPlacements(home).find((one) => one.folder === folder);
  const name = as ?? begun?.name ?? usualName;
  let placement: Placement;
  if (begun && isCommitted(begun)) {
    placement = begun;
    if (name !== begun.name) {
      throw new Exit("failed", `${folder} is the volume ${begun.name} already: leave out --as`);
    }
    await keepLocal(tree, name, local);
    await mountPlacement(tree, home, begun);
  } else {
    checkReplaceable(home, folder);
    if (readPlacements(home).some((one) => one.name === name && one.folder !== folder)) throw taken(name);
    await checkFolderUnignored(tree, folder, name, local);
    if (begun) writePlacement(home, { ...begun, stage: "copying" });
    const volume = await emptyVolume(tree, name, folder, begun);
    if (begun && begun.name !== name) removePlacement(home, begun);
    const named = Object.entries(replacement.terms ?? {}).filter(([, value]) => value !== undefined);
    const terms = { ...begun?.terms, ...Object.fromEntries(named) };
    placement = { terms, name, volume, folder, inode: inodeOf(folder)!, stage: "copying" };
    writePlacement(home, placement);
    await keepLocal(tree, name, local);
    await copyAndSwap(tree, home, placement, async (source) => {
      const path = await pathOfVolume(tree, name);
      await copyIntoVolume(source, tree, name, path);
      await using root = await tree.walk(path);
      await root.fsync();
    });
  }
  print(`${visible(folder)} shows the volume ${name} whenever lux9 up runs`);
  return placement;
}

/**
 * Throws unless the volume `name` can replace the plain folder. Creates a missing folder, and reopens a mount point left
 * by a lost home. Returns whether the folder is empty, so that nothing has to be set aside.
 */
export function checkAdoptable(home: string, folder: string, name: string): boolean {
  const other = readPlacements(home).find((one) => one.name === name && one.folder !== folder);
  if (other) {
    throw new Exit(
      "failed",
      `${other.folder} shows the volume ${name} already: choose another name with --as`,
    );
  }
  if (inodeOf(folder) === undefined) Deno.mkdirSync(folder, { recursive: true });
  checkMountable(home, folder);
  if (openMountPoint(folder)) return true;
  checkReplaceable(home, folder);
  return false;
}

/** The same as `replaceFolder` with a shared volume that is here. `fill` puts the folder's files into it, durably. */
export async function adoptFolder(
  tree: Tree,
  home: string,
  { folder, name }: Pick<Placement, "folder" | "name">,
  fill: (source: CopyLocation) => Promise<void>,
): Promise<void> {
  using _lock = lockPlacements(home);
  const begun = readPlacements(home).find((one) => one.folder === folder);
  if (begun && isCommitted(begun)) await mountPlacement(tree, home, begun);
  else {
    const isEmpty = checkAdoptable(home, folder, name);
    if (begun) removePlacement(home, begun);
    const { volume } = await volumeOf(tree, name);
    const subscribed = (await meshStatusOf(tree)).volumes.find(({ here }) => here?.name === name)?.name;
    const placement = {
      name,
      volume,
      folder,
      subscribed,
      inode: inodeOf(folder)!,
      stage: "copying",
    } as const;
    await (isEmpty ? mountPlacement(tree, home, placement) : copyAndSwap(tree, home, placement, fill));
  }
  print(`${visible(folder)} shows the volume ${name} whenever lux9 up runs`);
}

async function copyAndSwap(
  tree: Tree,
  home: string,
  placement: Placement,
  fill: (source: CopyLocation) => Promise<void>,
): Promise<void> {
  const { folder } = placement;
  const aside = asideOf(folder);
  using machine = machineSide();
  const stamps = await stampsOf(folder);
  try {
    await fill({ side: machine, path: folder });
    const [changed] = changedPaths(stamps, await stampsOf(folder));
    if (changed) {
      throw new Exit(
        "failed",
        `${folder}${changed} changed during the copy: stop the program that changes it`,
      );
    }
    checkReplaceable(home, folder);
    writePlacement(home, { ...placement, stage: "copied" });
  } catch (thrown) {
    warn(`${folder} stays as it is, and is not shared. The same command starts again`);
    throw thrown;
  }
  renameDurably(folder, aside);
  const moved = `The original folder is now ${visible(aside)}`;
  try {
    await mountPlacement(tree, home, placement);
  } catch (thrown) {
    warn(`The volume has all files, but ${folder} is not mounted. ${adviceFor(placement)}`);
    print(moved);
    throw thrown;
  }
  const lacking = changedPaths(stamps, await stampsOf(aside));
  const residents = residentsOf(aside);
  const isCopied = lacking.length === 0 && residents.length === 0;
  print(
    `${moved}: ${
      isCopied ? "delete it when you no longer need it" : "it may have changes that the volume lacks"
    }`,
  );
  for (const path of lacking) warn(`${aside}${path} changed after the copy: the volume lacks that change`);
  for (const program of residents) {
    warn(`${program} is still in ${aside}: change to ${folder} again`);
  }
}

/** Throws if the folder has ignored files that the volume `name` would not keep on this node. */
export async function checkFolderUnignored(
  tree: Tree,
  folder: string,
  name: string,
  local: readonly string[] | undefined,
): Promise<void> {
  using side = machineSide();
  await (await loadIgnoredFiles()).checkNoneIgnored(tree, { side, path: folder }, { name, local });
}

function refusal(folder: string, reason: string): Exit {
  return new Exit("failed", `Cannot share ${folder} in place: ${reason}`);
}

function checkMountable(home: string, folder: string): void {
  const refuse = (reason: string) => refusal(folder, reason);
  const missing = fuseMissing();
  if (missing) throw refuse(missing);
  const hidden = hiddenBy(folder, neededWith(home));
  if (hidden) throw refuse(`it holds ${hidden.what} (${hidden.path}); choose a folder in it`);
  if (isWithin(folder, Deno.realPathSync(home))) throw refuse("it is a part of the node's data directory");
  for (const { path, type } of readMounts()) {
    if (isWithin(path, folder)) {
      throw refuse(`${path} is a mount point; unmount it, or choose another folder`);
    }
    if (type === "fuse.lux9" && isWithin(folder, path)) {
      throw refuse(`it is in the mounted tree ${path}; share its volume`);
    }
  }
  if (!lstatSync(folder, { throwIfNoEntry: false })?.isDirectory()) throw refuse("it is not a folder");
}

function checkReplaceable(home: string, folder: string): void {
  const refuse = (reason: string) => refusal(folder, reason);
  checkMountable(home, folder);
  if (inodeOf(asideOf(folder)) !== undefined) throw refuse(`${asideOf(folder)} exists; move it away`);
  try {
    accessSync(dirname(folder), constants.R_OK | constants.W_OK);
  } catch {
    throw refuse(`you may not rename it in ${dirname(folder)}`);
  }
  const writers = writersIn(folder);
  if (writers.length > 0) throw refuse(`files in it are open for writing; stop ${writers.join(", ")}`);
}

/** Makes the volume, or empties the draft that an earlier call left. Returns its id. */
async function emptyVolume(
  tree: Tree,
  name: string,
  folder: string,
  begun: Placement | undefined,
): Promise<string> {
  const found = (await volumesOf(tree)).find((one) => one.name === name);
  if (found === undefined) {
    await createVolumeFor(tree, name, folder);
    return (await volumeOf(tree, name)).volume;
  }
  const path = await pathOfVolume(tree, name);
  const isDraft = found.volume === begun?.volume && path === `/vol/${name}` && found.copies.length <= 1;
  if (!isDraft || await isShared(tree, name)) throw taken(name);
  const entries = await Array.fromAsync(tree.list(path));
  if (entries.length === 0) return found.volume;
  // Somebody may have written to the draft, or deleted an original that it has.
  const snapshot = `interrupted-${Date.now()}`;
  await order(tree, ["snapshot", "create", name, snapshot], "/ctl");
  print(`The snapshot ${snapshot} of ${name} keeps the interrupted copy`);
  for (const entry of entries) await removeTree(tree, `${path}/${entry.name}`);
  return found.volume;
}

export async function isShared(tree: Tree, name: string): Promise<boolean> {
  return (await meshStatusOf(tree)).volumes.some(({ here }) => here?.name === name);
}

function taken(name: string): Exit {
  return new Exit("failed", `This node already has a volume ${name}: choose another name with --as`);
}
