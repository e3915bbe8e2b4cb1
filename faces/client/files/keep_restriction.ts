import type { Tree } from "../../../9p/mod.ts";
import { ignoreErrno } from "../../../os/mod.ts";
import { hasAccessList } from "./attributes.ts";
import { type FileInfo, stat } from "./info.ts";

/**
 * Runs `replace`, which puts the file at `path` in the place of `old`, after closing it to the users whom `old` shut out. Many
 * clients save by moving a new file over the old one, and cannot give it a mode. After a failure the file is as it was.
 */
export async function keepRestriction(
  tree: Tree,
  path: string,
  old: FileInfo,
  replace: () => Promise<void>,
): Promise<void> {
  const given = await stat(tree, path, false);
  if (given.type !== "file" || old.type !== "file") return await replace();
  const groupMatters = (mode: number): boolean => (mode >> 3 & 7) !== (mode & 7);
  let group = given.group;
  let mode = given.mode;
  try {
    if (group !== old.group && groupMatters(old.mode) && !groupMatters(mode)) {
      const change = tree.setattr(path, { gid: old.group }).then(() => old.group);
      group = await ignoreErrno(["EPERM", "EACCES", "EINVAL", "EOPNOTSUPP"], change) ?? group;
    }
    // With another group, or as the mask of an access list, the old group's bits were meant for other users.
    const isSameGroup = group === old.group && !await hasAccessList(tree, old.path);
    const allowed = isSameGroup ? old.mode : old.mode & ((old.mode & 7) << 3 | 7);
    const narrowed = mode & (allowed | 0o7700);
    if (narrowed !== mode) await tree.setattr(path, { mode: narrowed });
    mode = narrowed;
    await replace();
  } catch (thrown) {
    if (group !== given.group) await tree.setattr(path, { gid: given.group }).catch(() => {});
    if (mode !== given.mode) await tree.setattr(path, { mode: given.mode }).catch(() => {});
    throw thrown;
  }
}
