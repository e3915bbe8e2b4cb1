import type { Tree } from "../../../9p/mod.ts";
import { order } from "../../../faces/client/control/mod.ts";
import { CLOSED_MODE, isClosedOnDisk } from "../../folders/sync/disk/closed_folder.ts";

/** Makes a volume for a folder's files. It is closed to other users if the folder is, from the first moment of its history. */
export async function createVolumeFor(tree: Tree, name: string, folder: string): Promise<void> {
  await order(tree, ["volume", "create", name], "/ctl");
  if (isClosedOnDisk(folder)) await tree.setattr(`/vol/${name}`, { mode: CLOSED_MODE });
}
