/** The volume for `lux9 vault add FOLDER VAULT`. */
import type { Tree } from "../../9p/mod.ts";
import { order, volumesOf } from "../../faces/client/control/mod.ts";
import { isWithin, statIfThere, unless } from "../../os/mod.ts";
import { Exit } from "../exit.ts";
import { volumeNameOf } from "../folders/default_place.ts";
import { addFolder, foldersOf, orderFolder } from "../folders/folder_files.ts";
import { orderAndReport } from "../folders/sync_folder.ts";
import { checkThin, THIN_PRICE } from "../folders/thin.ts";
import { realFolder } from "../mount/mounts.ts";
import { note, print, shellWord, visible } from "../output.ts";
import { inVolume } from "../paths/volume_path.ts";
import { checkFolder } from "../folders/folder_space.ts";

/**
 * The volume that the folder is synced with, or else a new one, which it syncs with the folder. `vault` is the path of a vault that
 * is a folder. If `tryVault` fails for the new volume, as for a mistyped vault, nothing is left behind.
 */
export async function volumeForFolder(
  tree: Tree,
  given: string,
  vault: string | undefined,
  { json, dryRun, thin, compress, tryVault }: {
    compress?: boolean;
    json?: boolean;
    dryRun?: boolean;
    thin?: boolean;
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
    if (thin && !synced.thin) {
      await checkThin(tree, synced.folder, synced.path);
      await tryVault?.(name);
      await addFolder(tree, { ...synced, thin });
      await awaitFolder(tree, synced.folder, json);
    }
    return name;
  }
  if (dryRun) throw failure(`${folder} has no vault yet`);
  if (vault !== undefined && isWithin(realFolder(vault), folder)) {
    throw failure(
      `${vault} is inside ${folder}, so the vault would store itself: choose a folder on another disk`,
    );
  }
  const volume = await freeName(tree, volumeNameOf(folder).slice(0, 60) || "folder");
  const path = `/vol/${volume}`;
  thin = await checkFolder(tree, { folder, path, direction: "both", thin }, {
    volume,
    vault,
    compresses: compress,
  }, {
    isQuiet: json,
  });
  await order(tree, ["volume", "create", volume], "/ctl");
  try {
    await tryVault?.(volume);
    await addFolder(tree, { folder, path, direction: "both", thin });
  } catch (thrown) {
    await order(tree, ["unmount", path], "/ctl");
    await order(tree, ["volume", "rm", volume], "/ctl");
    throw thrown;
  }
  await awaitFolder(tree, folder, json);
  return volume;
}

async function awaitFolder(tree: Tree, folder: string, isQuiet = false): Promise<void> {
  if (isQuiet) return await orderFolder(tree, ["wait", folder]);
  const row = await orderAndReport(tree, "wait", folder);
  if (row?.thin) print(`The folder is thin. ${THIN_PRICE}`);
}

async function freeName(tree: Tree, wanted: string): Promise<string> {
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
  return name;
}

function failure(text: string): Exit {
  return new Exit("failed", visible(text));
}
