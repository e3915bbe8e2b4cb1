/**
 * Remembers the paths by which the user has named a volume's folders, if they lead through a symlink. lux9.yaml has the real
 * path, so nothing else would notice that the link leads to another directory later.
 */
import { z } from "zod";
import { ignoreErrno, replaceFile } from "../../../os/mod.ts";

const FILE = "named-paths.json";
const KEPT_MAX = 256;

/** `folder` is the real path to which `path` led then. */
export const NAMED_PATH = z.object({
  path: z.string().startsWith("/").max(4095),
  folder: z.string().startsWith("/").max(4095),
});
export type NamedPath = z.infer<typeof NAMED_PATH>;

export async function namedPaths(volumeFolder: string): Promise<NamedPath[]> {
  const text = await ignoreErrno(["ENOENT"], Deno.readTextFile(`${volumeFolder}/${FILE}`));
  try {
    return z.array(NAMED_PATH).parse(JSON.parse(text ?? "[]"));
  } catch {
    // A damaged file must not keep the status from showing the folders. The next lux9 vault add replaces it.
    return [];
  }
}

/** The new name of a folder replaces its earlier one. */
export async function noteNamedPath(volumeFolder: string, named: NamedPath): Promise<void> {
  const before = await namedPaths(volumeFolder);
  const all = before.filter(({ folder }) => folder !== named.folder);
  if (named.path !== named.folder) all.push(named);
  if (before.length + all.length === 0) return;
  await replaceFile(`${volumeFolder}/${FILE}`, JSON.stringify(all.slice(-KEPT_MAX)));
}
