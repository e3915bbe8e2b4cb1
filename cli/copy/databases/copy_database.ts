import { besidePath, copyTree } from "../../../9p/client/copy/mod.ts";
import type { CopyLocation, CopyOptions, Tree } from "../../../9p/mod.ts";
import { ignoreErrno, NineError } from "../../../os/mod.ts";
import { splitCompanion } from "../../../state/store/sqlite_files.ts";
import {
  checkClosed,
  checkCommitted,
  checkNoStrayJournal,
  companionsOf,
  type DatabaseFiles,
  databaseFiles,
  followLinks,
  isOpen,
  isUnchanged,
  renameOver,
  withSuffix,
} from "../../../faces/client/databases/mod.ts";

const TRIES_MAX = 3;

/**
 * Copies an SQLite database with its journals, or a file over such a database. Returns the suffixes of the source's files that
 * it has taken care of. There are none where the ordinary copy is right.
 */
export async function copyDatabase(
  source: CopyLocation,
  target: CopyLocation,
  options: CopyOptions,
  tree: Tree | undefined,
): Promise<string[]> {
  const real = options.contentsOnly ? await followLinks(source) : source;
  let from = await databaseFiles(real);
  const to = await databaseFiles(target);
  if (!from.isDatabase && !(to.isDatabase && to.files.has(""))) return [];
  const isTaken = await target.side.stat(target.path) !== undefined;
  if (isTaken && options.skipsExisting) return ["", ...companionsOf(from)];
  if (isTaken && !to.files.has("")) {
    throw new NineError("EEXIST", `${target.path} exists and is not a regular file: move it away first`);
  }
  await checkClosed(to, tree);
  checkNoStrayJournal(from, to);
  const isAtRest = from.journal === undefined && to.journal === undefined && !await isOpen(from, tree);
  if (isAtRest) {
    // Only the copy of the whole tree can keep hard links.
    if (!from.isDatabase || options.preserve === "all" && from.files.get("")!.nlink > 1) return [];
    // In place, like any other file. But a program may open it meanwhile.
    await copyTree(source, target, { ...options, onError: undefined, needsOneVersion: false });
    if (await isUnchanged(from)) return [""];
    from = await databaseFiles(real);
  }

  for (let tries = 0; tries < TRIES_MAX; tries++) {
    if (await copyAtRest(from, target, options, tree)) {
      for (const [suffix, attr] of from.files) options.onCopied?.(source.path + suffix, attr);
      return ["", ...companionsOf(from)];
    }
    from = await databaseFiles(real);
  }
  throw new NineError(
    "EBUSY",
    `This SQLite database keeps changing, so ${
      isAtRest ? "its copy may be corrupt" : "it cannot be copied whole"
    }: close its programs, or copy it with .backup of sqlite3`,
  );
}

/** As `copyDatabase`, for a move within `tree`. */
export async function moveDatabase(
  source: CopyLocation,
  target: CopyLocation,
  tree: Tree,
): Promise<string[]> {
  await checkNotJournal(source, target);
  const from = await databaseFiles(source);
  const to = await databaseFiles(target);
  if (!from.files.has("") || !from.isDatabase && !(to.isDatabase && to.files.has(""))) return [];
  await checkClosed(from, tree);
  await checkClosed(to, tree);
  checkNoStrayJournal(from, to);
  if (from.journal === undefined && to.journal === undefined) return [];

  const companions = companionsOf(from);
  const suffixes = ["", ...companions];
  if (await ignoreErrno(["EXDEV"], renameOver(source.path, companions, to).then(() => true))) return suffixes;
  let lost: string | undefined;
  const onLost = (_path: string, what: string) => void (lost = what);
  if (!await copyAtRest(from, target, { preserve: "all", durable: true, onLost }, tree)) {
    throw new NineError("EBUSY", "It was changed while it was moved, so the source is kept");
  }
  if (lost !== undefined) {
    throw new NineError("EPERM", `It was copied without ${lost}, so the source is kept`);
  }
  for (const suffix of suffixes) await source.side.remove(source.path + suffix);
  return suffixes;
}

/** Throws if one stream of the file's bytes would lack commits, or have half of one. */
export async function checkStandsAlone(source: CopyLocation, tree: Tree): Promise<void> {
  const database = await databaseFiles(await followLinks(source));
  const { journal } = database;
  if (journal === undefined) return await checkCommitted(database, tree);
  throw new NineError(
    "EBUSY",
    `This SQLite database is incomplete without ${journal}: give a file as the target, to copy both`,
  );
}

/** Copies under a temporary name. False, with the target unchanged, if the source has changed meanwhile. */
async function copyAtRest(
  from: DatabaseFiles,
  target: CopyLocation,
  options: CopyOptions,
  tree: Tree | undefined,
): Promise<boolean> {
  await checkCommitted(from, tree);
  const { side } = target;
  const staged = { side, path: besidePath(target.path) };
  const companions = companionsOf(from);
  const quiet = { ...options, onError: undefined, onCopied: undefined, needsOneVersion: false };
  await using cleanup = new AsyncDisposableStack();
  for (const suffix of ["", ...companions]) {
    cleanup.defer(() => ignoreErrno(["ENOENT"], side.remove(staged.path + suffix)));
    try {
      await copyTree(withSuffix(from.place, suffix), withSuffix(staged, suffix), quiet);
    } catch (thrown) {
      // A commit or a close removes journals.
      if (options.signal?.aborted || await isUnchanged(from)) throw thrown;
      return false;
    }
  }
  if (!await isUnchanged(from)) return false;

  const to = await databaseFiles(target);
  await checkClosed(to, tree);
  const old = to.files.get("");
  if (old && options.preserve !== "all") {
    // As when a file is overwritten in place.
    for (const suffix of ["", ...companions]) {
      await using file = await side.file(staged.path + suffix);
      if (options.preserve === "mode") await file.change({ mode: old.mode & 0o777 });
      await ignoreErrno(["EPERM", "EACCES", "EOPNOTSUPP"], file.change({ uid: old.uid, gid: old.gid }));
    }
  }
  await renameOver(staged.path, companions, to);
  return true;
}

/** A journal that is moved ahead of its database would be taken for the target's, and be removed with it. */
async function checkNotJournal({ side, path }: CopyLocation, target: CopyLocation): Promise<void> {
  const { database, suffix } = splitCompanion(path);
  if (suffix === "" || !target.path.endsWith(suffix)) return;
  const { files, journal } = await databaseFiles({ side, path: database });
  if (journal !== path || !files.has("")) return;
  throw new NineError("EINVAL", `It is a journal of ${database}: move the database, which takes it along`);
}
