import type { Tree } from "../../../9p/mod.ts";
import { createVolumeFor } from "../folders/privacy.ts";
import { orAborted } from "../../../lib/async/or_aborted.ts";
import { Exit } from "../../../os/mod.ts";
import { foldersOf, unmountAndDelete } from "../folders/folder_files.ts";
import { checkPlainCopy, type PlainCopyOption } from "../folders/check_plain_copy.ts";
import { checkFolder } from "../folders/folder_space.ts";
import { checkThin } from "../folders/thin.ts";
import { vaultsOf } from "./client.ts";
import type { Source } from "./find_source.ts";
import type { FrontEnd } from "../front_end.ts";

const NO_BACKUP = "The folder is not backed up yet: run the command again";

/**
 * Makes the volume of a new folder, and calls `plan` and then `add`. If they fail before the node has the folder, as for a mistyped
 * vault, nothing is left behind. `add` gets the source with the user's answer about a thin folder.
 */
export async function withVolume<Plan>(
  ui: FrontEnd,
  tree: Tree,
  source: Source,
  { vault, compress, json, allowPlainCopy, plan, add }: PlainCopyOption & {
    /** The vault's path, if it has one. */
    vault?: string;
    compress?: boolean;
    json?: boolean;
    plan(): Promise<Plan>;
    add(source: Source, plan: Plan): Promise<void>;
  },
): Promise<void> {
  const { volume, entry, isNew, isReturning } = source;
  if (!isNew || !entry) {
    if (entry && isReturning) {
      await checkPlainCopy(ui, tree, { folder: entry.folder, volume, path: entry.path, allowPlainCopy });
    }
    if (entry?.thin) await checkThin(tree, entry.folder, entry.path);
    return await add(source, await plan());
  }
  const copy = { volume, vault, compresses: compress, backup: entry.backup };
  const thin = await checkFolder(ui, tree, { ...entry, direction: "both", allowPlainCopy }, copy, {
    isQuiet: json,
  });
  const planned = await ui.interruptible(() => NO_BACKUP, async (signal) => {
    await createVolumeFor(tree, volume, entry.folder);
    return await orAborted(plan(), signal).catch(async (thrown) => {
      await unmountAndDelete(tree, volume);
      throw thrown;
    });
  });
  try {
    await add({ ...source, entry: { ...entry, thin } }, planned);
  } catch (thrown) {
    // After ^C, the node is still at work.
    if (!(thrown instanceof Exit) && !await isInUse(tree, volume, entry.folder)) {
      await unmountAndDelete(tree, volume);
    }
    throw thrown;
  }
}

/** A vault keeps its volume although the folder was removed meanwhile, so that the backup can be continued. */
async function isInUse(tree: Tree, volume: string, folder: string): Promise<boolean> {
  return (await foldersOf(tree)).some((row) => row.folder === folder) ||
    (await vaultsOf(tree)).vaults.some((row) => row.volume === volume);
}
