import type { Tree } from "../../../9p/mod.ts";
import { isOnShare, realPathBeside } from "../../folders/real_path.ts";
import type { FolderRow } from "../../folders/settings.ts";
import { exists, ignoreErrno, ignoreErrnoSync, resolvePath } from "../../../os/mod.ts";
import { order, volumesOf, type VolumeStatus } from "../../../faces/client/control/mod.ts";
import { THIN_SNAPSHOTS } from "../../../lib/text/thin_snapshots.ts";
import { typedPath } from "./typed_path.ts";
import { inVolume } from "../volume_path.ts";
import { realFolder } from "../../../servers/host/mounts/mount_table.ts";
import type { FrontEnd } from "../front_end.ts";
import type { PlainCopyOption } from "./check_plain_copy.ts";
import { counted } from "../../../lib/text/counted.ts";

export type { FolderRow };

/** A part of a tree, or another server, has none. */
export async function foldersOf(tree: Tree): Promise<FolderRow[]> {
  return JSON.parse(await ignoreErrno(["ENOENT"], tree.readText("/folders.json")) ?? "[]");
}

export function orderFolder(tree: Tree, words: readonly string[]): Promise<void> {
  return order(tree, words, "/folders.ctl");
}

/** A folder as a command wants it. Without `thin`, one that is synced already keeps its mode. */
export type WantedFolder = Pick<FolderRow, "folder" | "path" | "direction" | "thin"> & PlainCopyOption & {
  /** The folder as the user has written it, which may lead through a symlink. */
  readonly typed?: string;
};

/** Adds a folder or changes its settings, and does not wait for its files. */
export async function addFolder(
  ui: FrontEnd,
  tree: Tree,
  { folder, path, direction, thin, typed }: WantedFolder,
): Promise<void> {
  const words = ["add", folder, path, direction];
  if (thin !== undefined) words.push(thin ? "thin" : "ordinary");
  const before = thin ? await volumeAt(tree, path) : undefined;
  await orderFolder(tree, words);
  const named = typed === undefined ? folder : typedPath(typed);
  if (named !== folder) await orderFolder(tree, ["name", folder, named]);
  if (before === undefined || before.folderBytes !== undefined) return;
  if (before.snapshots.length > 0) {
    ui.warn(`${before.name} has ${counted(before.snapshots.length, "snapshot")}. ${THIN_SNAPSHOTS}`);
  }
  if (!before.cache?.bytesMax) return;
  ui.note(`The cache limit of ${before.name} has ended, since a thin folder needs none`);
  if ((await volumeAt(tree, path))?.contents === "on-demand") {
    ui.warn(
      "The volume's files outside this folder are still fetched on demand, and now stay once they are read",
    );
  }
}

/** Deletes a volume that is mounted only at /vol/NAME, and that nothing uses. */
export async function unmountAndDelete(tree: Tree, name: string): Promise<void> {
  await order(tree, ["unmount", `/vol/${name}`], "/ctl");
  await order(tree, ["volume", "rm", name], "/ctl");
}

async function volumeAt(tree: Tree, path: string): Promise<VolumeStatus | undefined> {
  const volumes = await volumesOf(tree);
  return ignoreErrnoSync(["EINVAL"], () => inVolume(volumes, path).volume);
}

/** The folder as the node has it. lux9.yaml may name it through a symlink. */
export async function folderOf(tree: Tree, given: string): Promise<string> {
  const known = (await foldersOf(tree)).map(({ folder }) => folder);
  // Without a look at its disk, so that a folder on a share that hangs can be paused or removed.
  if (known.includes(resolvePath(given))) return resolvePath(given);
  const real = realFolder(given);
  return known.find((folder) => realPathBeside(folder, real) === real) ?? real;
}

/** Whether nothing is at a synced folder's path. A share may hang, so there the node's last look counts. */
export function isGone({ folder, state }: FolderRow): boolean {
  return isOnShare(folder) ? state === "missing" : !exists(folder);
}
