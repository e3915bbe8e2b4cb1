/** A volume copies the modes of a folder's files. Often they are protected only by the folder itself, or by one above it. */
import { dirname } from "node:path";
import type { Tree } from "../../../9p/mod.ts";
import { order } from "../../../faces/client/control/mod.ts";
import { visible } from "../../../lib/text/escape.ts";
import { ignoreErrno, ignoreErrnoSync } from "../../../os/mod.ts";
import { realFolder } from "../../../servers/host/mounts/mount_table.ts";
import type { FrontEnd } from "../front_end.ts";

const OTHERS_PASS = 0o001;
const OTHERS_LIST = 0o004;

/** Closes the volume before any file arrives, since history keeps the modes of its time. */
export async function createVolumeFor(ui: FrontEnd, tree: Tree, name: string, folder: string): Promise<void> {
  await order(tree, ["volume", "create", name], "/ctl");
  if (ui.closesVolumes && isClosedOnDisk(folder)) await tree.setattr(`/vol/${name}`, { mode: 0o700 });
}

/** Warns if the modes in the tree let in users whom the disk keeps out. */
export async function warnIfExposed(
  ui: FrontEnd,
  tree: Tree,
  { folder, path }: { folder: string; path: string },
): Promise<void> {
  if (!isClosedOnDisk(folder)) return;
  for (const dir of upwardsFrom(path)) {
    const attr = await ignoreErrno(["ENOENT", "ENOTDIR", "EACCES"], tree.stat(dir));
    if (attr && !(attr.mode & OTHERS_PASS)) return;
  }
  ui.warn(visible(
    `${folder} is closed to other users on disk, but any other user of this node may read it at ${path}. ` +
      `A policy rule keeps one out, also of its history: { deny: all, who: USER, path: ${
        JSON.stringify(path)
      } }`,
  ));
}

export function isClosedOnDisk(folder: string): boolean {
  return upwardsFrom(realFolder(folder)).some((dir, i) => {
    const needed = i === 0 ? OTHERS_PASS | OTHERS_LIST : OTHERS_PASS;
    const info = ignoreErrnoSync(
      ["ENOENT", "ENOTDIR", "EACCES", "ENOTCONN", "EIO"],
      () => Deno.statSync(dir),
    );
    return info?.isDirectory && (info.mode! & needed) !== needed;
  });
}

function upwardsFrom(path: string): string[] {
  return dirname(path) === path ? [path] : [path, ...upwardsFrom(dirname(path))];
}
