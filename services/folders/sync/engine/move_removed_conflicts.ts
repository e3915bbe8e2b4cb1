import { ignoreErrnoSync } from "../../../../os/mod.ts";
import { conflictNameRange, lostName, movedConflictName } from "../../../../state/entries/mod.ts";
import { childOf, split } from "../entry.ts";
import { Look } from "../pending/marks.ts";
import { findInTree } from "./find_in_tree.ts";
import type { Pass } from "./pass.ts";

/**
 * Call before a file is renamed in the tree. Its conflict files follow it there, and one that the folder has just lost would come back
 * under its new name, which has no base. So it moves first, with its base. Its deletion then waits like any other, and so
 * comes after an edit of the file, which may be the user's choice.
 *
 *     Folder: rm f.conflict-…, mv f g
 *     Tree: mv f.conflict-… g.conflict-…, mv f g, rm g.conflict-…
 */
export async function moveRemovedConflicts(pass: Pass, fileFrom: string, fileTo: string): Promise<void> {
  const { index, disk, backlog, mark } = pass.options;
  const [dir, name] = split(fileFrom);
  const [toDir, toName] = split(fileTo);
  const isInFolder = (path: string) => ignoreErrnoSync(["ENAMETOOLONG", "EINVAL"], () => disk.find(path));
  for (const conflict of index.namesBetween(dir, ...conflictNameRange(name))) {
    if (lostName(conflict) === undefined) continue;
    const from = childOf(dir, conflict);
    const path = childOf(toDir, movedConflictName(conflict, toName));
    if (isInFolder(from) || isInFolder(path) || index.get(from)?.kind !== "file") continue;
    if ((await findInTree(pass, from))?.kind !== "file" || await findInTree(pass, path)) continue;
    pass.noteSend({ path, isRename: true });
    await pass.sendNow({ op: "rename", from, path });
    index.move(from, path);
    backlog.resolved(from);
    for (const one of [from, path]) mark(one, Look.ALL);
  }
}
