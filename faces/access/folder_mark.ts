import type { Tree } from "../../9p/mod.ts";
import { SOURCE_XATTR } from "../../9p/interface/mod.ts";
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

/** The marks of what feeds a path. */
export async function sourceMarks(tree: Tree, path: string): Promise<string[]> {
  await using file = await tree.walk(path);
  const value = await file.getxattr(SOURCE_XATTR);
  return value.length ? new TextDecoder().decode(value).split(" ") : [];
}

/** Whether a link's path has the folder that was shared, or still a file, from the same sources. Links of earlier releases record neither. */
export async function hasItsTarget(tree: Tree, { scopes, target }: Token): Promise<boolean> {
  if (!target) return true;
  const { path } = scopes![0];
  if (await folderMark(tree, path) !== target.folder) return false;
  const now = await sourceMarks(tree, path);
  return (target.sources ?? []).every((mark) => now.includes(mark));
}
