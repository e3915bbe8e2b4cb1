import { Errno } from "../../../../os/mod.ts";
import { splitCompanion } from "../../../../state/store/sqlite_files.ts";
import { isUnfinishedName } from "../../../../state/store/unfinished_copies.ts";
import { changedMeanwhile, childOf, split } from "../entry.ts";
import type { Entry, Side } from "../types.ts";
import { isLockFile } from "../pending/deletion_guard.ts";
import { isGitCleanup, isNeededByCommits } from "./git/git.ts";
import { holdsRules } from "../ignore/ignore_rules.ts";
import { LONG_BYTES } from "../pending/long_jobs.ts";
import { Look } from "../pending/marks.ts";
import { isStampProof } from "../bases/content_checks.ts";
import type { Pass } from "./pass.ts";
import { isSteady, type Name, seeLocal, seeTree, treeHashes } from "./seen.ts";
import { databaseUse, mayBeOpenDatabase } from "./database/database_files.ts";
import { attempt } from "../disk/disk.ts";
import { adoptLeftBehind } from "../backup/left_behind.ts";
import { isIgnoredElsewhere } from "./incoming_rules.ts";

/** Whether a side has the base's contents. Undefined if that cannot be told yet. */
export async function isUnchanged(pass: Pass, name: Name, side: Side): Promise<boolean | undefined> {
  const entry = name[side]!;
  const base = name.base!;
  const { disk, deleting } = pass.options;
  // A deletion may wait through many passes. The file is read only in one that can remove it.
  const mustRead = side === "folder" && deleting.size > 0 && !isStampProof(disk, entry);
  if (base.kind === "directory" || entry.stamp === base[side].stamp && !mustRead) return true;
  if (base.kind === "file" && entry.size !== base.size) return false;
  if (side === "tree") return await isTreeUnchanged(pass, name);
  const local = await seeLocal(pass, name);
  if (local === undefined) return undefined;
  if (local.entry.stamp !== entry.stamp) throw changedMeanwhile(name.path);
  // Damage is no edit, and so does not win over a deletion.
  if (local.hashes !== base.hashes && local.hashes !== base.damaged) return false;
  return isSteady(pass, name.path, local) || undefined;
}

async function isTreeUnchanged(pass: Pass, name: Name): Promise<boolean> {
  const seen = await seeTree(pass, name);
  const base = name.base!;
  // Reading new contents would stop the pass until they have arrived. Equal bytes with other cuts count as an edit.
  if (seen.hashes === undefined && (base.size > LONG_BYTES || pass.options.thin.isOn) && base.content) {
    const content = await pass.options.tree.contentOf(seen.entry);
    if (content) return content.toBase64() === base.content;
  }
  return await treeHashes(pass, name, seen) === base.hashes;
}

/** The other side has deleted a name that `side` still has. */
export async function deleted(pass: Pass, name: Name, side: Side): Promise<void> {
  if (!await mayDelete(pass, name, side)) return;
  if (side === "folder" && await isNeededByCommits(pass, name.path)) {
    pass.options.index.forget(name.path);
    return pass.options.mark(name.path, Look.ALL);
  }
  await remove(pass, name, side);
  // Something of another kind may be waiting for the name.
  if (name.folder && name.tree) pass.options.mark(name.path, Look.ALL);
}

/** A deletion waits at first, for it may be half of a rename, or part of a large deletion. */
export async function mayDelete(pass: Pass, name: Name, side: Side): Promise<boolean> {
  const { path, base } = name;
  const { backlog, index, deleting } = pass.options;
  if (!(side === "tree" ? pass.maySend(path) : await pass.mayReceive(path, "remove"))) return false;
  const isDirectory = base?.kind === "directory";
  if (side === "folder" && await isIgnoredElsewhere(pass.options, path, isDirectory)) {
    index.forget(path);
    pass.options.mark(path, Look.ALL);
    return false;
  }
  const due = deleting.get(path);
  if (due && !due.isRoutine) return true;
  const files = isDirectory ? index.filesBelow(path) : 1;
  const other = side === "tree" ? "folder" : "tree";
  const successor = name[other];
  // Until its new name is free, a renamed directory looks deleted, and the two deletions would be held together.
  const isInTheWay = !isDirectory && successor?.kind === "directory" &&
    index.pathsOf(other, successor.id).some((from) => index.get(from)?.kind === "directory");
  // Some programs lock by making an empty directory.
  const isRoutine = isInTheWay ||
    (!isDirectory || files === 0) && isLockFile(split(path)[1], isDirectory ? 0 : base!.size) ||
    await isGitCleanup(pass, path, other);
  if (due && isRoutine) return true;
  backlog.deleted(path, side, files, isRoutine);
  return false;
}

/** Removes a name, and below it all that is as its base. A directory that keeps something comes back on the other side. */
async function remove(pass: Pass, name: Name, side: Side): Promise<void> {
  const { path } = name;
  const { index, disk, tree, replacer } = pass.options;
  const entry = name[side]!;
  if (entry.kind === "directory") {
    const listed = side === "tree" ? await tree.list(path) : undefined;
    for (const hidden of listed?.keys().filter(isUnfinishedName) ?? []) {
      await pass.sendNow({ op: "remove", path: childOf(path, hidden) });
    }
    // Otherwise the ignored files that the volume still has would bring their directory back into a backup folder.
    for (const [childName, child] of listed ?? []) {
      await adoptLeftBehind(pass, childOf(path, childName), child);
    }
    const inUse = await databasesInUse(pass, path, side, listed);
    const names = index.children(path).map(([name]) => name).filter((name) =>
      !inUse.has(splitCompanion(name).database)
    );
    for (const childName of [...names.filter((name) => !holdsRules(name)), ...names.filter(holdsRules)]) {
      // Without their rules, the ignored files that are left would be sent.
      if (side === "folder" && holdsRules(childName) && ![...disk.list(path)].every(holdsRules)) break;
      const child = childOn(pass, path, childName, side, listed);
      try {
        if (child[side]?.kind === child.base!.kind && await isUnchanged(pass, child, side)) {
          await remove(pass, child, side);
        }
      } catch (thrown) {
        pass.failed(child.path, thrown);
      }
      await pass.pace();
    }
  }
  const stays = (error: { errno?: number }) => {
    if (error.errno !== Errno.ENOTEMPTY) return pass.failed(path, error);
    index.forget(path);
    pass.options.mark(path, Look.ALL);
  };
  if (side === "tree") {
    const expected = entry.kind === "directory" ? undefined : entry.stamp;
    pass.noteSend({ path });
    return pass.send({ op: "remove", path, expected }, () => index.forget(path), stays);
  }
  try {
    await pass.options.thin.keep(pass.options, path, entry);
    if (entry.kind === "directory") disk.remove(path, true);
    else replacer.remove(disk, path, entry);
  } catch (thrown) {
    return stays(thrown as { errno?: number });
  }
  pass.touched.add(split(path)[0]);
  index.forget(path);
}

/** The databases of a directory that have a changed, new or open file. All of their files stay. */
async function databasesInUse(
  pass: Pass,
  dir: string,
  side: Side,
  listed: ReadonlyMap<string, Entry> | undefined,
): Promise<Set<string>> {
  const { disk } = pass.options;
  const inUse = new Set<string>();
  const groups = Map.groupBy(listed?.keys() ?? disk.list(dir), (name) => splitCompanion(name).database);
  for (const [database, names] of groups) {
    // An unreadable database keeps its journals. The removal of a single file reports the error itself.
    if (
      side === "folder" &&
      (attempt(() => mayBeOpenDatabase(disk, childOf(dir, database))) ?? names.length > 1)
    ) {
      inUse.add(database);
    }
    if (names.length === 1) continue;
    for (const name of names) {
      const child = childOn(pass, dir, name, side, listed);
      if (child[side]?.kind !== "file") continue;
      const isOpen = side === "folder" && databaseUse(disk, [child.path]) === "open";
      if (isOpen || !name.endsWith("-shm") && !(child.base && await isUnchanged(pass, child, side))) {
        inUse.add(database);
      }
    }
  }
  return inUse;
}

function childOn(
  { options: { index, disk } }: Pass,
  dir: string,
  name: string,
  side: Side,
  listed: ReadonlyMap<string, Entry> | undefined,
): Name {
  const path = childOf(dir, name);
  const found = listed ? listed.get(name) : disk.stat(path);
  return { path, base: index.get(path), folder: undefined, tree: undefined, [side]: found };
}
