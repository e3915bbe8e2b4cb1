import type { Tree } from "../../../9p/client_only.ts";
import { HIDING_XATTR } from "../../../servers/computed/xattrs.ts";
import { shellWord, visible } from "../output.ts";

/** The warning for a stored file that hides a recipe's output, or that lies in a folder which does. */
export async function hidingWarning(tree: Tree, given: string): Promise<string | undefined> {
  // Other servers have no such attribute.
  const value = await readAttribute(tree, given).catch(() => undefined);
  if (!value?.length) return undefined;
  const path = new TextDecoder().decode(value);
  return `${visible(path)} is stored, and hides the output of the recipe ${visible(path)}.fn. ` +
    `To bring the output back: lux9 mv ${shellWord(path)} ${shellWord(`${path}.stored`)}`;
}

async function readAttribute(tree: Tree, path: string): Promise<Uint8Array> {
  await using file = await tree.walk(path, { follow: true });
  return await file.getxattr(HIDING_XATTR);
}
