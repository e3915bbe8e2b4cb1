/** Lets the vault commands take the folder that `vault add` took, in the place of its volume. */
import type { Tree } from "../../9p/mod.ts";
import { volumesOf } from "../../faces/client/control/mod.ts";
import { exists, isWithin, reasonOf, resolvePath } from "../../os/mod.ts";
import { Exit } from "../base/exit.ts";
import { backupNameOf } from "../../services/jobs/folders/volume_name.ts";
import { foldersOf } from "../../services/jobs/folders/folder_files.ts";
import { homeOf } from "../base/home.ts";
import { withNode } from "../mesh/with_mesh.ts";
import { readMounts, realFolder } from "../../servers/host/mounts/mount_table.ts";
import { spellingsOf } from "../../services/folders/spellings.ts";
import { realPathBeside } from "../../services/folders/real_path.ts";
import { note, visible, warn } from "../base/output.ts";
import { inVolume } from "../../services/jobs/volume_path.ts";
import type { ConnectOptions } from "../base/connect.ts";
import { vaultsOf } from "../../services/jobs/vaults/client.ts";

/** These only read a vault, and also work on a machine that has never had the folder. */
const READING = ["restore", "history", "mount", "check"];

interface KnownFolder {
  readonly folder: string;
  readonly volume: string;
  readonly hasVault: boolean;
}

/** The volume for a folder's path. With `mayBeVault`, a path that is no backed-up folder is returned as it is. */
export async function volumeOfFolder(
  verb: string,
  given: string,
  options: ConnectOptions,
  mayBeVault: boolean,
): Promise<string> {
  const hasNode = options.addr !== undefined || exists(`${homeOf(options.home)}/volumes`);
  const known = !hasNode ? [] : await withNode(options, knownFolders).catch((thrown) => {
    // A damaged data directory is a common reason for a restore.
    if (!READING.includes(verb)) throw thrown;
    warn(visible(`The node cannot list its folders: ${reasonOf(thrown)}`));
    return [];
  });
  // A known folder needs no look at its disk, which may hang.
  const path = known.some(({ folder }) => folder === resolvePath(given))
    ? resolvePath(given)
    : realFolder(given);
  const spellings = spellingsOf(path, readMounts());
  const above = known.map((one) => ({
    ...one,
    folder: one.folder === path ? path : realPathBeside(one.folder, path),
  }))
    .filter(({ folder }) => spellings.some((spelling) => isWithin(spelling, folder)))
    .sort((a, b) => b.folder.length - a.folder.length);
  const found = above.find(({ hasVault }) => hasVault) ?? above.at(0);
  const isWhole = found !== undefined && spellings.includes(found.folder);
  if (mayBeVault) return isWhole && found.hasVault ? found.volume : given;
  if (found && (isWhole || verb === "sync")) return found.volume;
  if (found) {
    const part = verb === "restore" ? ", and choose a part of it with --path" : "";
    throw new Exit("failed", visible(`${path} is only a part of ${found.folder}: name that folder${part}`));
  }
  const usual = backupNameOf(path);
  if (!READING.includes(verb) || known.some(({ volume }) => volume === usual)) {
    throw new Exit(
      "failed",
      visible(`This node does not back up ${path}: name a folder of lux9 folder ls, or a volume`),
    );
  }
  note(visible(`This machine does not know the folder ${path}, so it looks for a volume named ${usual}`));
  return usual;
}

async function knownFolders(tree: Tree): Promise<KnownFolder[]> {
  const volumes = await volumesOf(tree);
  const { vaults } = await vaultsOf(tree);
  const isInVolume = (path: string) => volumes.some(({ at }) => at.some((top) => isWithin(path, top)));
  return (await foldersOf(tree)).filter(({ path }) => isInVolume(path)).map(({ folder, path }) => {
    const volume = inVolume(volumes, path).volume.name;
    return { folder, volume, hasVault: vaults.some((row) => row.volume === volume) };
  });
}
