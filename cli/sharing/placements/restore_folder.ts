import { dirname } from "node:path";
import { remoteSide, type Tree } from "../../../9p/mod.ts";
import { isInMesh } from "../../../node/home/mod.ts";
import { unmount } from "../../mount/unmount.ts";
import { machineSide } from "../../copy/machine_side.ts";
import { Exit } from "../../base/exit.ts";
import { meshStatusOf } from "../../../services/jobs/mesh/order_mesh.ts";
import { print, visible, warn } from "../../base/output.ts";
import { counted } from "../../../lib/text/counted.ts";
import { run } from "../../base/system_tools.ts";
import { transfer } from "../../copy/transfer.ts";
import { volumesOf } from "../../../faces/client/control/mod.ts";
import { adviceFor, isMounted, mountPlacement, openMountPoint, pathOfVolume } from "./mounting.ts";
import {
  isCommitted,
  lockPlacements,
  type Placement,
  readPlacements,
  removePlacement,
  renameDurably,
} from "./placements.ts";
import type { VolumeStatus } from "../../../services/mesh/mod.ts";
import { checkTransfer } from "../../copy/space/transfer_space.ts";

/** The folder of a volume, by the volume's name here or in the mesh, and the share if there still is one. */
export async function placementToRestore(
  tree: Tree,
  home: string,
  name: string,
): Promise<{ placement: Placement; shared?: VolumeStatus }> {
  const volumes = isInMesh(home) ? (await meshStatusOf(tree)).volumes : [];
  const placements = readPlacements(home);
  const id = volumes.find((one) => one.name === name)?.volume;
  const placement = placements.find((one) => one.volume === id) ??
    placements.find((one) => one.name === name || one.subscribed === name);
  if (!placement) throw new Exit("failed", `The volume ${name} was not shared in place: leave out --restore`);
  return { placement, shared: volumes.find(({ here }) => here?.name === placement.name) };
}

/** Turns a folder that shows a volume into a plain one with the same files. The volume and `DIR.before` stay. */
export async function restoreFolder(tree: Tree, home: string, placement: Placement): Promise<void> {
  using _lock = lockPlacements(home);
  const { folder, name } = placement;
  const wasMounted = isMounted(home, placement);
  if (wasMounted) await unmount(folder, false, "leave the folder, and close its files");
  const isVacant = isCommitted(placement) && openMountPoint(folder);
  if (isVacant && (await volumesOf(tree)).some((one) => one.name === name)) {
    try {
      await copyOut(tree, placement);
    } catch (thrown) {
      const isBack = wasMounted && await mountPlacement(tree, home, placement).then(() => true, () => false);
      warn(
        isBack
          ? `Not all files could be copied, so ${folder} still shows the volume`
          : `The files are in the volume, and ${folder} is not mounted. ${adviceFor(placement)}`,
      );
      throw thrown;
    }
    print(`${visible(folder)} is a plain folder again, with the files of the volume ${name}`);
  } else print(`${visible(folder)} stays as it is: nothing was copied from the volume ${name}`);
  removePlacement(home, placement);
}

async function copyOut(tree: Tree, placement: Placement): Promise<void> {
  const { folder, name } = placement;
  Deno.chmodSync(folder, 0);
  const source = { side: remoteSide(tree), path: await pathOfVolume(tree, name) };
  const path = await Deno.makeTempDir({ dir: dirname(folder), prefix: `${name}.restoring-` });
  try {
    using machine = machineSide();
    await checkTransfer(tree, source, { side: machine, path });
    // One line for each attribute: a user who restores a server's volume loses the owner of every file.
    const lost = new Map<string, number>();
    const onLost = (_path: string, what: string) => void lost.set(what, (lost.get(what) ?? 0) + 1);
    await transfer(source, { side: machine, path }, { archive: true, onLost });
    for (const [what, count] of lost) warn(`${counted(count, "file")} copied, each without ${visible(what)}`);
    const { code, text } = await run("sync", ["-f", path]);
    if (code !== 0) throw new Exit("failed", text);
    // The kernel replaces only an empty folder.
    renameDurably(path, folder);
  } catch (thrown) {
    // The volume still has all files, and the first error is the one to report.
    await Deno.remove(path, { recursive: true }).catch(() => {});
    throw thrown;
  }
}
