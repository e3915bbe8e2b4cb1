import { closeSync, fchmodSync, lstatSync, openSync } from "node:fs";
import { formatAddress, reasonOf, type Tree } from "../../../9p/mod.ts";
import { unmount } from "../../mount/unmount.ts";
import { Exit } from "../../base/exit.ts";
import { mountInBackground } from "../../mount/background.ts";
import { clearDeadMount } from "../../mount/dead_mount.ts";
import { entriesIn } from "../../mount/mount_point.ts";
import { mountedAt } from "../../../servers/host/mounts/mount_table.ts";
import { print, shellWord, visible, warn } from "../../base/output.ts";
import { addressOf, connectToNode } from "../../base/connect.ts";
import { volumeOf } from "../../../faces/client/control/mod.ts";
import { isCommitted, type Placement, readPlacements, writePlacement } from "./placements.ts";

/** The mode of a bare mount point. Nobody saves files there, and no backup takes it for an emptied folder. */
const CLOSED = 0;

/** Mounts the folders of a node that has just started. One that fails is a warning. */
export async function mountPlacements(home: string): Promise<void> {
  await using tree = await connectToNode({ home });
  for (const placement of readPlacements(home)) {
    const { folder, name } = placement;
    try {
      if (!isCommitted(placement)) throw new Exit("failed", "The copy was interrupted");
      await mountPlacement(tree, home, placement);
      print(`The volume ${name} is mounted on ${visible(folder)}`);
    } catch (thrown) {
      warn(`${folder} does not show the volume ${name}: ${reasonOf(thrown)}. ${adviceFor(placement)}`);
    }
  }
}

/** Advice for a folder that is not mounted. */
export function adviceFor(placement: Placement): string {
  const { folder, subscribed } = placement;
  const command = subscribed === undefined
    ? `share ${shellWord(folder)} --in-place`
    : `subscribe ${subscribed} --in-place ${shellWord(folder)}`;
  return `To mount it: lux9 ${command}. For a plain folder: ${restoreCommand(placement)}`;
}

/** A subscriber gives up only its own copy: `unshare` would end the share for all. */
export function restoreCommand({ name, subscribed }: Placement): string {
  return `lux9 ${subscribed === undefined ? `unshare ${name}` : `unsubscribe ${subscribed}`} --restore`;
}

export async function unmountPlacements(home: string): Promise<void> {
  for (const placement of readPlacements(home)) {
    if (!isMounted(home, placement)) continue;
    await unmount(placement.folder, true).catch((thrown) => {
      // A service manager stops the daemon at the same time.
      if (isMounted(home, placement)) warn(reasonOf(thrown));
    });
  }
}

/** Reads only the mount table: a node that accessed its own mount would deadlock. */
export function isMounted(home: string, { folder }: Placement): boolean {
  const mounted = mountedAt(folder);
  // The home may have been named through a symlink.
  const sources = [home, Deno.realPathSync(home)].map((home) => formatAddress(addressOf({ home })));
  return mounted?.type === "fuse.lux9" && sources.includes(mounted.source);
}

/** Completes the remaining steps after the rename. Never mounts over files. */
export async function mountPlacement(tree: Tree, home: string, placement: Placement): Promise<void> {
  const { folder, name, stage } = placement;
  if (stage !== "placed") writePlacement(home, { ...placement, stage: "placed" });
  if (isMounted(home, placement) && !await clearDeadMount(folder)) return;
  const aname = await pathOfVolume(tree, name);
  if (!openMountPoint(folder)) {
    throw new Exit("failed", `${folder} has files that a mount would hide: move them away`);
  }
  // Only a descriptor reaches the folder below the mount.
  const below = openSync(folder, "r");
  try {
    await mountInBackground(addressOf({ home: Deno.realPathSync(home) }), folder, { aname });
  } finally {
    fchmodSync(below, CLOSED);
    closeSync(below);
  }
}

/** Makes the mount point or makes it writable, as fusermount3 demands. Returns whether it is an empty folder. */
export function openMountPoint(folder: string): boolean {
  if (mountedAt(folder)) throw new Exit("failed", `Something else is mounted on ${folder}: unmount it`);
  const there = lstatSync(folder, { throwIfNoEntry: false });
  if (there === undefined) Deno.mkdirSync(folder, { mode: 0o700 });
  else if (!there.isDirectory()) return false;
  else if ((there.mode & 0o777) === CLOSED) Deno.chmodSync(folder, 0o700);
  return entriesIn(folder) === 0;
}

export async function pathOfVolume(tree: Tree, name: string): Promise<string> {
  const [at] = (await volumeOf(tree, name)).at;
  if (at === undefined) throw new Exit("failed", `The volume ${name} is not in the tree: restart the node`);
  return at;
}
