/** Merges a node's own files into a shared volume: `lux9 subscribe --merge` and `--in-place`. */
import { type CopyLocation, remoteSide, type Tree } from "../../../9p/mod.ts";
import { volumeOf, volumesOf } from "../../../faces/client/control/mod.ts";
import { adoptFolder, pathOfVolume, placementOf, whileUnmounted } from "./mod.ts";
import { print, visible, warn } from "../../base/output.ts";
import { counted } from "../../../lib/text/counted.ts";
import { mergeInto } from "../../mesh/merge_volumes.ts";
import { meshStatusOf, orderMesh } from "../../../services/jobs/mesh/order_mesh.ts";
import { exactName } from "../../../lib/text/mesh_names.ts";
import { BEFORE } from "../../../services/jobs/sharing/subscribe.ts";
import { withoutFormerFiles } from "../former_files.ts";
import { loadIgnoredFiles } from "../load_ignored_files.ts";

/** Merges the volume with the id `own` into the volume `name`. A folder that showed the first now shows the second. */
export async function takeUpVolume(
  tree: Tree,
  home: string | undefined,
  own: string,
  name: string,
): Promise<void> {
  const merge = async () => {
    const before = (await volumesOf(tree)).find(({ volume }) => volume === own);
    // An empty volume was removed instead of renamed.
    if (before !== undefined) {
      const path = await pathOfVolume(tree, before.name);
      await addFiles(
        tree,
        { side: remoteSide(tree), path },
        name,
        `; the volume that was here is at ${path}`,
      );
    }
    return (await volumeOf(tree, name)).volume;
  };
  const placement = placementOf(home, own);
  await (placement === undefined ? merge() : whileUnmounted(tree, home!, placement, merge));
  // A share of the merged volume that nobody has a copy of would wait for ever.
  const { node, volumes } = await meshStatusOf(tree);
  const left = volumes.find(({ volume, sharer, holders }) =>
    volume === own && sharer === node && holders.length === 0
  );
  if (left !== undefined) await orderMesh(tree, ["unshare", exactName(volumes, left)]);
}

/** Throws if a merge into the volume `name` would take ignored files from the folder that shows the volume with the id `own`. */
export async function checkVolumeUnignored(
  tree: Tree,
  own: string,
  name: string,
  local: readonly string[] | undefined,
): Promise<void> {
  const before = (await volumesOf(tree)).find(({ volume }) => volume === own);
  if (before === undefined) return;
  const source = { side: remoteSide(tree), path: await pathOfVolume(tree, before.name) };
  await (await loadIgnoredFiles()).checkNoneIgnored(tree, source, { name, local });
}

/** Puts the files of a folder of this machine into the volume `name`, and the volume in its place. */
export function takeUpFolder(
  tree: Tree,
  home: string,
  folder: string,
  { name, isWritable }: { readonly name: string; readonly isWritable: boolean },
): Promise<void> {
  return adoptFolder(tree, home, { folder, name }, async (source) => {
    if (isWritable) await addFiles(tree, source, name);
    else warn(`This node may not change ${name}, so the files of ${folder} are not added to it`);
  });
}

async function addFiles(tree: Tree, source: CopyLocation, name: string, remark = ""): Promise<void> {
  const path = await pathOfVolume(tree, name);
  const { copyUnignored, namesText } = await loadIgnoredFiles();
  const { added, beside, former } = await copyUnignored(tree, source, { name }, async (unignored) => {
    const { source, former } = await withoutFormerFiles(tree, unignored, path);
    return { ...await mergeInto(source, { side: remoteSide(tree), path }, BEFORE), former };
  });
  await using root = await tree.walk(path);
  await root.fsync();
  print(`${counted(added, "file")} of this node added${remark}`);
  for (const each of beside) print(`  differs: ${visible(each)}`);
  if (former.size === 0) return;
  print(
    `Left out ${counted(former.size, "name")} that the shared volume has deleted or moved: ${
      namesText(former)
    }. ` +
      "To bring them back, copy them from the original",
  );
}
