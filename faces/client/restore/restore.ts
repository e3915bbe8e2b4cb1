import { LINK_XATTR, O, remoteSide } from "../../../9p/mod.ts";
import { COMPANIONS, HEAD_BYTES, isHot } from "../../../state/store/sqlite_files.ts";
import { historyOf, RESTORE_POINTS } from "../history/mod.ts";
import { isWithin, NineError, reasonOf } from "../../../os/mod.ts";
import type { FileInfo, Files } from "../files/mod.ts";
import { compare, isSameVersion } from "./compare.ts";

export interface Restore {
  readonly path: string;
  /** The version to bring back, below `/snap`. */
  readonly source: string;
  /** The version that is replaced; by default the latest. What changed after it is left alone. */
  readonly base?: string;
}

export interface Restored {
  /** Absent where a removed file came back. */
  readonly undo?: Restore;
  readonly skipped: { path: string; reason: string }[];
  /** Restored files that had hard links, and are separate files now. Absent if there are none. */
  readonly separated?: string[];
}

/** Restores file by file. It replaces and removes only what the history has, so nothing is lost. ESTALE for a file that is not at `base`. */
export async function restore(files: Files, { path, source, base: given }: Restore): Promise<Restored> {
  const present = await files.find(path, { follow: false });
  if (present?.type === "symlink") {
    throw new NineError("EINVAL", `${path} is a symbolic link: restore its target`);
  }
  if (present?.type !== "directory") await checkNoJournal(files, path);
  if (!present && given === undefined) {
    await files.copy(source, path);
    return { skipped: [], separated: await hasLinks(files, await files.stat(source)) ? [path] : undefined };
  }
  const before = await latestVersion(files, path);
  const base = given ?? before;
  if (base === undefined) throw new NineError("ENODATA", `No version of ${path} is kept yet`);
  const outcome = present?.type === "directory"
    ? await restoreFolder(files, path, source, base)
    : await restoreFile(files, path, await files.stat(source), await files.stat(base));
  return { ...outcome, undo: { path, source: before ?? base, base: await latestVersion(files, path) } };
}

/** The newest version of a path, below `/snap`. */
export async function latestVersion({ tree }: Files, path: string): Promise<string | undefined> {
  return (await historyOf(tree, path)).versions.at(0)?.source;
}

/** SQLite would apply the present journal or WAL to the restored database. */
export async function checkNoJournal(files: Files, path: string): Promise<void> {
  for (const journal of COMPANIONS.map((suffix) => path + suffix)) {
    // The name may be too long, or out of the caller's reach.
    if ((await files.find(journal).catch(() => undefined))?.type !== "file") continue;
    await using file = await files.tree.open(journal, O.RDONLY);
    const head = new Uint8Array(HEAD_BYTES);
    await file.read(0, head);
    if (!isHot(head)) continue;
    throw new NineError(
      "EBUSY",
      `${journal} holds changes of this SQLite database: close its programs, and restore both by lux9 snapshot restore`,
    );
  }
}

async function restoreFile(files: Files, path: string, source: FileInfo, base: FileInfo): Promise<Restored> {
  const wasLinked = await hasLinks(files, source, base);
  await replace(files, path, source, base);
  return { skipped: [], separated: wasLinked ? [path] : undefined };
}

/** Whether any of these versions is a file with several names. */
export async function hasLinks({ tree }: Files, ...versions: (FileInfo | undefined)[]): Promise<boolean> {
  for (const version of versions) {
    if (version?.type === "file" && (await tree.stat(version.path)).nlink > 1) return true;
  }
  return false;
}

async function restoreFolder(
  files: Files,
  folder: string,
  source: string,
  base: string,
): Promise<Restored> {
  const differences = await compare(files, source, base);
  const skipped: Restored["skipped"] = [];
  const separated: string[] = [];
  const attempt = (path: string, work: Promise<void>) =>
    work.catch((thrown) => skipped.push({ path, reason: reasonOf(thrown) }));
  const stays = (from?: FileInfo, to?: FileInfo) => from?.type === to?.type && from?.type !== "symlink";
  for (const { path, from, to } of differences.toReversed()) {
    if (to && !stays(from, to)) await attempt(folder + path, remove(files, folder + path, to));
  }
  for (const { path: below, from, to } of differences) {
    const path = folder + below;
    if (!from) continue;
    const work = stays(from, to) ? replace(files, path, from, to!) : create(files, path, from);
    await attempt(
      path,
      work.then(async () => {
        if (await hasLinks(files, from, to)) separated.push(path);
      }),
    );
  }
  return { skipped, separated: separated.length > 0 ? separated : undefined };
}

export async function remove(files: Files, path: string, base: FileInfo): Promise<void> {
  await files.remove(path, { ifMatch: await unchanged(files, path, base) });
}

export async function replace(files: Files, path: string, source: FileInfo, base: FileInfo): Promise<void> {
  const ifMatch = await unchanged(files, path, base);
  if (base.type === "file") {
    const opened = await files.open(source.path);
    await files.write(path, opened.stream(), { ifMatch }).finally(() => opened.close());
    if (isWithin(source.path, RESTORE_POINTS)) {
      const { mtimeSec: sec, mtimeNsec: nsec } = await files.tree.stat(source.path);
      await files.tree.setattr(path, { mtime: { sec, nsec } });
    }
  }
  if (source.mode !== base.mode) await files.change(path, { mode: source.mode });
}

export async function create(files: Files, path: string, source: FileInfo): Promise<void> {
  if (source.target !== undefined) return await createLink(files, path, source.path, source.target);
  const { info } = await files.copy(source.path, path, { shallow: true });
  if (info.mode !== source.mode) await files.change(path, { mode: source.mode });
  if (info.owner === source.owner && info.group === source.group) return;
  // Only the node's owner may give a file away.
  await files.tree.setattr(path, { uid: source.owner, gid: source.group }).catch(() => {});
}

/** Another node's link comes back as contained as it was. */
async function createLink({ tree }: Files, path: string, source: string, target: string): Promise<void> {
  const facts = target.startsWith("/") ? await remoteSide(tree).linkFacts!(source, false) : undefined;
  await tree.symlink(target, path);
  if (facts?.depth === undefined) return;
  await using link = await tree.walk(path);
  await link.setxattr(LINK_XATTR, null);
}

/** The condition under which a file is still what `base` shows. */
async function unchanged(files: Files, path: string, base: FileInfo): Promise<string[] | undefined> {
  const now = await files.find(path, { follow: false });
  if (now?.type === base.type && (now.type === "directory" || isSameVersion(now, base))) {
    return now.etag === undefined ? undefined : [now.etag];
  }
  throw new NineError("ESTALE", `Somebody changed ${path} meanwhile, so it is left as it is`);
}
