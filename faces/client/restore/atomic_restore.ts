import { namesOf, type Tree } from "../../../9p/mod.ts";
import { ignoreErrno } from "../../../os/mod.ts";
import { order } from "../control/mod.ts";
import { checkSnapshotContents } from "../history/mod.ts";
import type { Files } from "../files/mod.ts";
import { pastOf, pathAt, resolveMoments } from "./past.ts";
import { checkNoJournal, latestVersion, type Restore, restore, type Restored } from "./restore.ts";
import { LOST_REASON, removeLostSince } from "./lost_files.ts";

/** A restore that the node makes in one step. Paths begin at the volume's root, and are empty for the root. */
interface AtomicRestore {
  readonly volume: string;
  /** A snapshot or a record: a name below `/snap/VOLUME`. */
  readonly moment: string;
  readonly inside: string;
  /** The path at that moment, which differs from `inside` after a rename. */
  readonly formerInside: string;
}

/** The names below `/snap/VOLUME` that show a whole tree. `@INODE.VERSION` shows only one file's contents. */
export const WHOLE_TREE = /^([^@]|@\d+$)/;

/**
 * Restores for the node's owner, as `lux9 restore --exact` does: atomically, and with hard links. The node checks
 * no file's permissions for that, so it accepts the request only through `/ctl`.
 *
 * Two cases still go file by file: a source that is no earlier state of this path, and an undo that has to skip
 * later changes.
 */
export async function restoreAsOwner(files: Files, request: Restore): Promise<Restored> {
  const { tree } = files;
  const { path, source, base } = request;
  const present = await files.find(path, { follow: false });
  const { type } = await files.stat(source);
  const fits = present ? present.type === type : base === undefined;
  const plan = fits ? await planAtomicRestore(files, request) : undefined;
  if (plan === undefined) return await restore(files, request);

  if (type !== "directory") await checkNoJournal(files, path);
  await checkSnapshotContents(tree, plan.volume, plan.moment, plan.formerInside || "/");
  const snapshot = `before-restore-${crypto.randomUUID()}`;
  await recordOpenFiles(tree, plan.volume, snapshot);
  const before = present && await latestVersion(files, path);
  if (base !== undefined && base !== before) return await restore(files, request);

  await restoreAtomically(tree, plan, snapshot);
  const lost = await removeLostSince(files, plan.volume, plan.present, plan.inside || "/");
  const skipped = Array.from(lost, (path) => ({ path, reason: LOST_REASON }));
  if (before === undefined) return { skipped };
  return { skipped, undo: { path, source: before, base: await latestVersion(files, path) } };
}

/** Has the node restore a path, which copies no contents. The node insists on a snapshot, which is removed again. */
export async function restoreAtomically(
  tree: Tree,
  { volume, moment, inside, formerInside }: AtomicRestore,
  temporarySnapshot: string,
): Promise<void> {
  const words = ["snapshot", "restore", volume, moment, temporarySnapshot];
  if (inside !== "") words.push(inside.slice(1));
  if (formerInside !== inside) words.push(formerInside.slice(1));
  await order(tree, words, "/ctl");
  await order(tree, ["snapshot", "rm", volume, temporarySnapshot], "/ctl");
}

/** Undefined unless the source is this path at an earlier moment. Any other source has to be copied. */
async function planAtomicRestore(
  files: Files,
  { path, source }: Restore,
): Promise<AtomicRestore & { present: string } | undefined> {
  const [, volume, name] = namesOf(source);
  if (!WHOLE_TREE.test(name)) return undefined;
  const past = await ignoreErrno(["EOPNOTSUPP", "ENODATA"], pastOf(files, path));
  if (past?.volume !== volume) return undefined;
  const [moment] = await resolveMoments(files.tree, past, [{ name, time: "" }]);
  if (pathAt(past, moment) !== source) return undefined;
  return {
    volume,
    moment: name,
    inside: past.inside,
    formerInside: moment.inside,
    present: past.moments[0].name,
  };
}

/** Makes the writes to files that are still open a version in the history. Taking a snapshot has that effect. */
async function recordOpenFiles(tree: Tree, volume: string, temporarySnapshot: string): Promise<void> {
  await order(tree, ["snapshot", "create", volume, temporarySnapshot], "/ctl");
  await order(tree, ["snapshot", "rm", volume, temporarySnapshot], "/ctl");
}
