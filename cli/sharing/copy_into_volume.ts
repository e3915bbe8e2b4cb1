import { type CopyLocation, remoteSide, type Tree } from "../../9p/mod.ts";
import { isClosedOnDisk } from "../../services/folders/sync/disk/closed_folder.ts";
import { transfer } from "../copy/transfer.ts";
import { loadIgnoredFiles } from "./load_ignored_files.ts";

/**
 * Copies a folder with all its attributes, but without its ignored files, to `path`, the root of the volume `name`.
 * The root stays closed if only a parent closes the folder on the disk.
 */
export async function copyIntoVolume(
  source: CopyLocation,
  tree: Tree,
  name: string,
  path: string,
): Promise<void> {
  const { side } = source;
  const mask = isClosedOnDisk(source.path) ? ~0o077 : ~0;
  const stat: typeof side.stat = async (file, ...rest) => {
    const attr = await side.stat(file, ...rest);
    return attr && file === source.path ? { ...attr, mode: attr.mode & mask } : attr;
  };
  const { copyUnignored } = await loadIgnoredFiles();
  await copyUnignored(
    tree,
    { ...source, side: { ...side, stat } },
    { name },
    (from) => transfer(from, { side: remoteSide(tree), path }, { archive: true }),
  );
}
