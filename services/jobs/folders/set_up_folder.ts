import type { Tree } from "../../../9p/mod.ts";
import { volumesOf } from "../../../faces/client/control/mod.ts";
import { exists, Exit, ignoreErrno, isWithin, resolvePath } from "../../../os/mod.ts";
import {
  addFolder,
  folderOf,
  type FolderRow,
  foldersOf,
  isGone,
  orderFolder,
  unmountAndDelete,
} from "./folder_files.ts";
import { syncFolder } from "./sync_folder.ts";
import { shellWord } from "../../../lib/text/shell_word.ts";
import { visible } from "../../../lib/text/escape.ts";
import { checkFolder } from "./folder_space.ts";
import { basename } from "node:path";
import type { MeshStatus } from "../../mesh/mod.ts";
import type { FolderEntry } from "../../folders/settings.ts";
import { lastRemoved } from "../../folders/known_folders.ts";
import { freePath, freeVolumeName, meshSyncWords } from "./default_place.ts";
import { formerSyncOf, type RemovedFolder, removedFolders } from "./removed_folders.ts";
import { backupNameOf } from "./volume_name.ts";
import type { PlainCopyOption } from "./check_plain_copy.ts";
import { typedPath } from "./typed_path.ts";
import { wantsSharing } from "./wants_sharing.ts";
import { addFlags } from "../../folders/sync/add_flags.ts";
import type { FrontEnd } from "../front_end.ts";
import { createVolumeFor } from "./privacy.ts";

interface FolderOptions extends PlainCopyOption {
  /** A directory in a volume. */
  readonly path?: string;
  readonly receiveOnly?: boolean;
  readonly sendOnly?: boolean;
  readonly thin?: boolean;
  readonly wait: boolean;
}

/** The job of `lux9 folder add`. For a folder that is to be shared, it changes nothing and returns the command that shares it. */
export async function setUpFolder(
  ui: FrontEnd,
  tree: Tree,
  given: string,
  { path, receiveOnly, sendOnly, thin, wait, allowPlainCopy }: FolderOptions,
): Promise<{ words: string[]; direction: string } | undefined> {
  const folder = await folderOf(tree, given);
  const synced = await foldersOf(tree);
  const before: FolderEntry | undefined = synced.find((one) => one.folder === folder) ??
    (await formerSyncOf(tree, folder, path && resolvePath(path)))?.entry;
  const direction = directionAfter(before?.direction ?? "both", { receiveOnly, sendOnly });
  path ??= before?.path;
  if (path === undefined) {
    checkNotMovedThin(folder, synced);
    warnOfMoves(ui, folder, synced);
    const mounts: { path: string }[] = JSON.parse(await tree.readText("/ns.json"));
    // The path of a removed folder still has that one's files.
    const removed = (await removedFolders(tree)).map(({ entry }) => entry).filter((one) =>
      one.folder !== folder
    );
    path = freePath(`/data/${basename(folder)}`, [...mounts, ...synced, ...removed].map((one) => one.path));
    const text = await ignoreErrno(["ENOENT"], tree.readText("/mesh/status.json"));
    const mesh: MeshStatus | undefined = text && JSON.parse(text);
    if (mesh?.mesh) {
      const place = path;
      const isPlaceShared = mesh.volumes.some(({ here }) => here?.at.some((at) => isWithin(place, at)));
      // A folder that only receives gives nothing away, and the command refuses --no-wait.
      const isRefused = !wait && (ui.canAsk || isPlaceShared);
      if (receiveOnly || isRefused || wantsSharing(ui, mesh, folder)) {
        return { words: await meshSyncWords(tree, folder, typedPath(given)), direction };
      }
      if (isPlaceShared) {
        await syncNewVolume(ui, tree, folder, await freeVolumeName(tree, backupNameOf(folder)), {
          sendOnly,
          thin,
          allowPlainCopy,
          typed: given,
        });
        return undefined;
      }
    }
  }
  const wanted = { folder, path: resolvePath(path), direction, thin, allowPlainCopy, typed: given };
  wanted.thin = await checkFolder(ui, tree, wanted);
  if (wait) await syncFolder(ui, tree, wanted);
  else await addFolder(ui, tree, wanted);
}

/** A direction stays until an option names it, so that a folder does not start to send the changes that it has kept back. */
function directionAfter(
  before: FolderRow["direction"],
  { receiveOnly, sendOnly }: Pick<FolderOptions, "receiveOnly" | "sendOnly">,
): FolderRow["direction"] {
  if (receiveOnly) return "receive-only";
  if (sendOnly) return "send-only";
  const isLifted = (before === "receive-only" ? receiveOnly : sendOnly) === false;
  return isLifted ? "both" : before;
}

/**
 * Syncs a folder with a volume of its own. Unlike a folder in /data, it can later be shared and backed up by itself. A name that the
 * user has not chosen gets a number if it is taken.
 */
export async function setUpInOwnVolume(
  ui: FrontEnd,
  tree: Tree,
  given: string,
  { name, isChosen }: { name: string; isChosen: boolean },
  options: Pick<FolderOptions, "sendOnly" | "thin">,
): Promise<void> {
  const folder = await folderOf(tree, given);
  const synced = await foldersOf(tree);
  const before = synced.find((one) => one.folder === folder);
  if (before && before.direction !== "send-only" && (before.canRefill || !exists(folder))) {
    throw new Exit(
      "failed",
      visible(`${folder} was synced with ${before.path}, and is missing now: choose Refill in Overview`),
    );
  }
  if (before) throw new Exit("failed", visible(`${folder} is already synced with ${before.path}`));
  checkNotMovedThin(folder, synced);
  const volumes = await volumesOf(tree);
  const isNamesake = (one: string) =>
    one === name || !isChosen && one.replace(/-\d+$/, "") === name.slice(0, 60);
  // A new volume would leave the folder's history, backup and share behind.
  const goOnWith = async (path: string, before: FolderRow["direction"] = "both"): Promise<void> => {
    const direction = options.sendOnly ? "send-only" : before;
    const wanted = { folder, path, direction, thin: options.thin, typed: given };
    await syncFolder(ui, tree, { ...wanted, thin: await checkFolder(ui, tree, wanted) });
  };
  const own = await formerSyncOf(tree, folder, isChosen ? `/vol/${name}` : undefined);
  if (own && ui.saysYes(returnQuestion(folder, own))) {
    return await goOnWith(own.entry.path, own.entry.direction);
  }
  const removed = await removedFolders(tree);
  for (const volume of volumes.filter((one) => isNamesake(one.name) && one.name !== own?.volume)) {
    const path = `/vol/${volume.name}`;
    if (!volume.at.includes(path) || synced.some((one) => volume.at.some((at) => isWithin(one.path, at)))) {
      continue;
    }
    const origin = lastRemoved(removed.filter((one) => one.volume === volume.name))?.entry.folder;
    if (ui.saysYes(reuseQuestion(folder, volume.name, origin))) return await goOnWith(path);
  }
  if (isChosen && volumes.some((one) => one.name === name)) {
    throw new Exit("failed", `This node already has a volume ${name}: choose another name for the volume`);
  }
  warnOfMoves(ui, folder, synced);
  await syncNewVolume(ui, tree, folder, isChosen ? name : await freeVolumeName(tree, name), {
    ...options,
    typed: given,
  });
}

function returnQuestion(folder: string, { volume, entry }: RemovedFolder): string {
  return [
    `The volume ${volume} has no folder now at ${entry.path}. That came from this folder, ${entry.folder}.`,
    "You can go on where it was, with its history, its backup and its share. The edits and deletions since then are synced in both directions.",
    `Sync ${folder} with ${volume}? With No, it gets a new volume.`,
  ].map(visible).join("\n");
}

/** `origin` is the folder that the volume had last. */
function reuseQuestion(folder: string, volume: string, origin: string | undefined): string {
  const from = origin === undefined
    ? "This node does not know which folder it came from"
    : `It came from the folder ${visible(origin)}, and this is another directory`;
  return [
    `The volume ${volume} has no folder now. ${from}. If it has this folder's files, you can go on with its history, its backup and its share.`,
    "The volume, and all nodes that share it, then get the folder's files, except for those that .lux9ignore names. A file that differs may become a conflict.",
    "The volume's files that the folder lacks are put into it.",
    visible(`Sync ${folder} with ${volume}? With No, it gets a new volume.`),
  ].join("\n");
}

async function syncNewVolume(
  ui: FrontEnd,
  tree: Tree,
  folder: string,
  name: string,
  options: Pick<FolderOptions, "sendOnly" | "thin" | "allowPlainCopy"> & { typed: string },
): Promise<void> {
  const wanted = {
    folder,
    path: `/vol/${name}`,
    direction: options.sendOnly ? "send-only" : "both",
    thin: options.thin,
    allowPlainCopy: options.allowPlainCopy,
    typed: options.typed,
  } as const;
  const thin = await checkFolder(ui, tree, wanted, { volume: name });
  await createVolumeFor(tree, name, folder);
  try {
    await syncFolder(ui, tree, { ...wanted, thin });
  } catch (thrown) {
    const row = (await foldersOf(tree)).find(({ path }) => path === wanted.path);
    // A folder that has not synced anything would stay behind as a problem, and keep its name from the corrected one.
    const hasNotBegun = row?.files === 0 && row.state !== "syncing" && row.state !== "incomplete";
    if (hasNotBegun) await orderFolder(tree, ["rm", row.folder]);
    if (!row || hasNotBegun) await unmountAndDelete(tree, name);
    if (hasNotBegun) ui.note(visible(`${folder} was not added`));
    throw thrown;
  }
}

/** Without its path, a moved thin folder would be added a second time, and its volume would stay without the large files. */
function checkNotMovedThin(folder: string, synced: readonly FolderRow[]): void {
  const gone = synced.find((one) => one.thin && basename(one.folder) === basename(folder) && isGone(one));
  if (gone === undefined) return;
  const commands = `lux9 folder rm ${shellWord(gone.folder)} --force && lux9 folder add ${
    shellWord(folder)
  } ${shellWord(gone.path)}${addFlags(gone)}`;
  throw new Exit(
    "usage",
    visible(
      `The thin folder ${gone.folder} is missing. If this is another folder, give a PATH. If you moved it here: ${commands}`,
    ),
  );
}

/** A moved folder that is added without its path would look in sync, but get no changes from its former volume. */
function warnOfMoves(ui: FrontEnd, folder: string, synced: readonly FolderRow[]): void {
  for (const gone of synced.filter(isGone)) {
    const commands = [
      `lux9 folder rm ${shellWord(folder)}`,
      `lux9 folder rm ${shellWord(gone.folder)}${gone.thin ? " --force" : ""}`,
      `lux9 folder add ${shellWord(folder)} ${shellWord(gone.path)}${addFlags(gone)}`,
    ];
    const steps = ui.hasForms && gone.path.startsWith("/vol/") && !gone.thin
      ? `remove both folders, and add this one again with the volume name ${basename(gone.path)}`
      : `continue its sync with: ${commands.join(" && ")}`;
    ui.warn(
      visible(
        `${gone.folder} is missing. If you moved it here, ${steps}`,
      ),
    );
  }
}
