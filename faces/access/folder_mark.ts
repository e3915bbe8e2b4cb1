import type { Tree } from "../../9p/mod.ts";
import type { Token } from "./tokens.ts";

/**
 * Tells the folder at `path` from every other that is there later. Undefined for a file, which a save may replace. An inode
 * number is used again, and a time of birth is shared by folders made together, so it takes both. The device is left out, since
 * its number changes at a boot. A server that knows no times of birth promises no lasting numbers either.
 */
export async function folderMark(tree: Tree, path: string): Promise<string | undefined> {
  await using file = await tree.walk(path);
  if (!file.isDirectory) return undefined;
  const { btimeSec, btimeNsec } = await file.getattr();
  if (btimeSec === 0) return "folder";
  return `${btimeSec}.${btimeNsec} ${(await file.identity())?.file ?? ""}`;
}

/** Whether a link's path has the folder that was shared, or still a file. Links of earlier releases record neither. */
export async function hasItsTarget(tree: Tree, { scopes, target }: Token): Promise<boolean> {
  return !target || await folderMark(tree, scopes![0].path) === target.folder;
}
