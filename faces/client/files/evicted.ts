import { ABSENT_XATTR, type Tree } from "../../../9p/mod.ts";

/** Whether reading a file would fetch it into a bounded volume. False for a path that fails: its read says why. */
export async function isEvicted(tree: Tree, path: string): Promise<boolean> {
  await using file = await tree.walk(path, { follow: true }).catch(() => undefined);
  return !!(await file?.getxattr(ABSENT_XATTR).catch(() => undefined))?.length;
}
