import { basename } from "node:path";
import type { Tree } from "../../../9p/mod.ts";
import { Exit } from "../../../os/mod.ts";
import { meshStatusOf } from "../mesh/order_mesh.ts";
import { shellWord } from "../../../lib/text/shell_word.ts";
import { visible } from "../../../lib/text/escape.ts";
import type { FrontEnd } from "../front_end.ts";

/**
 * Decides whether `folder add FOLDER` in a mesh shares the folder, or syncs it with `privatePath` in the volume `data`.
 * Outside a mesh the same command is private, so a terminal asks. Scripts rely on the sharing, and get a warning.
 */
export async function wantsSharing(
  ui: FrontEnd,
  tree: Tree,
  folder: string,
  privatePath: string,
): Promise<boolean> {
  const { volumes } = await meshStatusOf(tree);
  const name = basename(folder);
  const readers = volumes.some((volume) => volume.name === name)
    ? `the nodes that may read the mesh's volume ${name}`
    : "all members of the mesh";
  const isDataShared = volumes.some(({ here }) => here?.name === "data");
  const add = `lux9 folder add ${shellWord(folder)}`;
  const command = isDataShared
    ? `lux9 volume create NAME && ${add} /vol/NAME`
    : `${add} ${shellWord(privatePath)}`;
  if (!ui.canAsk) {
    ui.warn(
      visible(`Without a PATH, this shares ${folder} with ${readers}. The private form is: ${command}`),
    );
    return true;
  }
  if (ui.saysYes(visible(`Share ${folder} with ${readers}? Otherwise it stays on this machine.`))) {
    return true;
  }
  if (!isDataShared) return false;
  throw new Exit(
    "failed",
    visible(`Nothing was added, as /data is shared too. To keep the folder private: ${command}`),
  );
}
