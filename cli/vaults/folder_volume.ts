/** The volume for `lux9 vault add FOLDER VAULT`. */
import type { Tree } from "../../9p/mod.ts";
import { order, volumesOf } from "../../faces/client/control/mod.ts";
import { isWithin, statIfThere, unless } from "../../os/mod.ts";
import { Exit } from "../exit.ts";
import { volumeNameOf } from "../folders/default_place.ts";
import { foldersOf, orderFolder } from "../folders/folder_files.ts";
import { orderAndReport } from "../folders/sync_folder.ts";
import { realFolder } from "../mount/mounts.ts";
import { note, shellWord, visible } from "../output.ts";
import { inVolume } from "../paths/volume_path.ts";

/**
 * The volume that the folder is synced with, or else a new one, which it syncs with the folder. `vault` is the path of a vault that
 * is a folder. If `tryVault` fails for the new volume, as for a mistyped vault, nothing is left behind.
 */
export async function volumeForFolder(
  tree: Tree,
  given: string,
  vault: string | undefined,
  { json, dryRun, tryVault }: {
    json?: boolean;
    dryRun?: boolean;
    tryVault?(volume: string): Promise<unknown>;
  },
): Promise<string> {
  const folder = realFolder(given);
  if (!statIfThere(folder)?.isDirectory) {
    throw failure(`${given} is not a folder: name one, or a volume without a slash`);
  }
  const synced = (await foldersOf(tree)).find((one) => isWithin(folder, one.folder));
  if (synced) {
    const { name } = inVolume(await volumesOf(tree), synced.path).volume;
    const advice = `lux9 vault add ${shellWord(name)} VAULT stores the volume`;
    if (synced.direction === "receive-only") {
      throw failure(`${synced.folder} only receives, so its own changes would not be backed up. ${advice}`);
    }
    if (!await unless(["ENOENT"], tree.stat(synced.path + folder.slice(synced.folder.length)))) {
      throw failure(
        `${folder} is inside the synced folder ${synced.folder}, but is ignored or not sent yet: see lux9 folder ls`,
      );
    }
    if (!json) {
      note(
        visible(
          `${synced.folder} is synced with ${synced.path}, so the vault stores the whole volume ${name}`,
        ),
      );
    }
    return name;
  }
  if (dryRun) throw failure(`${folder} has no vault yet`);
  if (vault !== undefined && isWithin(realFolder(vault), folder)) {
    throw failure(
      `${vault} is inside ${folder}, so the vault would store itself: choose a folder on another disk`,
    );
  }
  const volume = await newVolume(tree, volumeNameOf(folder).slice(0, 60) || "folder");
  try {
    await tryVault?.(volume);
    await orderFolder(tree, ["add", folder, `/vol/${volume}`, "both"]);
  } catch (thrown) {
    await order(tree, ["unmount", `/vol/${volume}`], "/ctl");
    await order(tree, ["volume", "rm", volume], "/ctl");
    throw thrown;
  }
  await (json ? orderFolder(tree, ["wait", folder]) : orderAndReport(tree, "wait", folder));
  return volume;
}

async function newVolume(tree: Tree, wanted: string): Promise<string> {
  const volumes = await volumesOf(tree);
  let name = wanted;
  for (let i = 2; name === "data" || volumes.some((one) => one.name === name); i++) name = `${wanted}-${i}`;
  const [namesake] = volumes.find((one) => one.name === wanted)?.at ?? [];
  if (namesake) {
    note(
      visible(
        `This node has a volume ${wanted}, so the folder gets the new volume ${name}. To go on with a restored volume instead, use lux9 folder add FOLDER ${
          shellWord(namesake)
        }`,
      ),
    );
  }
  await order(tree, ["volume", "create", name], "/ctl");
  return name;
}

function failure(text: string): Exit {
  return new Exit("failed", visible(text));
}
