import { findInTree } from "./find_in_tree.ts";
import { ignoreErrnoSync } from "../../../../os/mod.ts";
import { lostName } from "../../../../state/entries/mod.ts";
import { COMPANIONS } from "../../../../state/store/sqlite_files.ts";
import { move } from "../disk/replacer.ts";
import { split } from "../entry.ts";
import type { Entry, Side } from "../types.ts";
import { Look } from "../pending/marks.ts";
import type { Pass } from "./pass.ts";
import type { Name } from "./seen.ts";
import { mayBeOpenDatabase } from "./database/database_files.ts";
import { holdIgnored } from "./held_files.ts";
import { moveRemovedConflicts } from "./move_removed_conflicts.ts";
import { holdsRules } from "../ignore/ignore_rules.ts";

/** If a new name on one side has a file that has left its old name there, renames it on the other side too. */
export async function followRename(pass: Pass, name: Name, side: Side): Promise<boolean> {
  const { path } = name;
  const { index, disk, backlog, direction } = pass.options;
  const entry = name[side]!;
  if (direction === (side === "folder" ? "receive-only" : "send-only")) return false;
  // A conflict file has left its name to the other version.
  if (lostName(split(path)[1]) !== undefined) return false;
  for (const from of index.pathsOf(side, entry.id)) {
    if (index.get(from)?.kind !== entry.kind || path.startsWith(`${from}/`)) continue;
    if (side === "folder" && !disk.keepsNames && !resembles(pass, name, from)) continue;
    if (side === "folder" && entry.kind === "directory") {
      // This comes first, since a directory that is not renamed in the tree is copied.
      await holdIgnored(pass, from, path, { isMoved: true });
      // A directory may look empty because its files have not arrived. Moving it to the trash must not take those along.
      if (backlog.filling.size > 0 || await pass.options.tree.isArriving()) return false;
    }
    // A database must not leave its journal behind, so both are copied and deleted instead.
    if (
      COMPANIONS.some((suffix) =>
        index.stamps(from + suffix) ??
          ignoreErrnoSync(["ENAMETOOLONG", "EINVAL"], () => disk.find(from + suffix))
      )
    ) {
      continue;
    }
    await pass.drainSends();
    const sides = { folder: disk.find(from), tree: await findInTree(pass, from) };
    if (sides[side] || sides[side === "tree" ? "folder" : "tree"]?.kind !== entry.kind) continue;
    let beforeMove: Entry | undefined;
    if (side === "folder") {
      if (entry.kind === "file") await moveRemovedConflicts(pass, from, path);
      pass.noteSend({ path, isRename: true });
      await pass.sendNow({ op: "rename", from, path });
    } else {
      // These are copied and deleted instead, since a deletion has the checks that they need.
      if (holdsRules(split(from)[1]) || mayBeOpenDatabase(disk, from)) continue;
      if (!await pass.mayReceive(path, "rename", entry.stamp)) return true;
      if (entry.kind === "directory") await holdIgnored(pass, from, path);
      await pass.drainStaged();
      // On other file systems the name may be refused only after the move, so the file is copied instead.
      if (!disk.keepsNames && /[^\w]$/.test(path)) return false;
      beforeMove = disk.find(from);
      try {
        move(disk, from, path);
      } catch {
        // The file is copied instead, and that reports a lasting error.
        return false;
      }
      disk.release();
      pass.touched.add(split(from)[0]).add(split(path)[0]);
    }
    const base = index.get(from)!;
    index.move(from, path);
    const now = disk.find(path);
    if (now?.kind === "file") {
      const stamp = stampAfterRename(base.folder.stamp, beforeMove?.stamp, now.stamp);
      index.set(path, { ...base, folder: { ...base.folder, stamp } });
    }
    backlog.resolved(from);
    for (const one of [from, path]) pass.options.mark(one, Look.ALL);
    return true;
  }
  return false;
}

/** FAT and FUSE number their files anew at each mount, so an equal number alone shows no rename. */
function resembles({ options: { index, disk } }: Pass, { path, folder }: Name, from: string): boolean {
  const base = index.get(from)!;
  if (base.kind !== "directory") return folder!.size === base.size && folder!.mtime === base.folder.mtime;
  const names = disk.list(path);
  return index.children(from).every(([name]) => names.has(name));
}

/**
 * The stamp for the base of a renamed file. The file is read again unless that is its present stamp.
 *
 * A rename sets the ctime, which is the only trace of an edit that keeps the size and the mtime, as those of tag editors do.
 * So the new ctime is excused only if Lux9 has moved the file itself, and `beforeMove` shows that it was unchanged until then.
 */
export function stampAfterRename(inBase: string, beforeMove: string | undefined, now: string): string {
  const withoutCtime = now.slice(0, now.lastIndexOf(" ") + 1);
  if (beforeMove === inBase && inBase.startsWith(withoutCtime)) return now;
  // On some file systems, a rename leaves the stamp as it is.
  return now === inBase ? "" : inBase;
}
