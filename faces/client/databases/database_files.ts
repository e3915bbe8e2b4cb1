/** An SQLite database on one side of a copy. SQLite applies any journal that it finds beside it, so its files stay together. */
import { besidePath } from "../../../9p/client/copy/mod.ts";
import { O, S } from "../../../9p/client_only.ts";
import type { CopyAttr, CopyLocation, Tree } from "../../../9p/mod.ts";
import { isLockedAgainst, useOf } from "../../../os/libc/file_use.ts";
import { c, errno, failure, OPEN } from "../../../os/libc/mod.ts";
import { Errno, ignoreErrno, joinPath, NineError } from "../../../os/mod.ts";
import { WRITING_XATTR } from "../../../state/store/file_use.ts";
import {
  COMPANIONS,
  EXCLUSIVE_LOCK,
  HEAD_BYTES,
  isHot,
  journalModeOf,
} from "../../../state/store/sqlite_files.ts";

const LINKS_MAX = 40;

export interface DatabaseFiles {
  readonly place: CopyLocation;
  /** The regular files that exist, by suffix. That of the database itself is empty, and comes first. */
  readonly files: ReadonlyMap<string, CopyAttr>;
  /** The path of a journal or log that SQLite would apply. */
  readonly journal: string | undefined;
  /** An encrypted database is recognised by its journal. */
  readonly isDatabase: boolean;
}

export async function databaseFiles(location: CopyLocation): Promise<DatabaseFiles> {
  const files = new Map<string, CopyAttr>();
  let journal: string | undefined;
  let hasHeader = false;
  for (const suffix of ["", ...COMPANIONS]) {
    const file = withSuffix(location, suffix);
    const attr = await ignoreErrno(["ENAMETOOLONG", "EINVAL", "EACCES"], file.side.stat(file.path));
    // Reading a stream or a control file would have effects.
    if (!attr || (attr.mode & S.IFMT) !== S.IFREG || attr.version === 0) continue;
    files.set(suffix, attr);
    const head = await headOf(file, attr);
    if (suffix === "") hasHeader = journalModeOf(head) !== undefined;
    else if (isHot(head)) journal = file.path;
  }
  return { place: location, files, journal, isDatabase: hasHeader || journal !== undefined };
}

export function withSuffix({ side, path }: CopyLocation, suffix: string): CopyLocation {
  return { side, path: path + suffix };
}

/** SQLite keeps the journals beside the file that a symlink leads to. */
export async function followLinks({ side, path }: CopyLocation): Promise<CopyLocation> {
  for (let links = 0; links < LINKS_MAX; links++) {
    if ((((await side.stat(path))?.mode ?? 0) & S.IFMT) !== S.IFLNK) break;
    if (side.realPath) return { side, path: await side.realPath(path) };
    const target = await side.readlink(path);
    path = target.startsWith("/") ? target : joinPath(path, "..", target);
  }
  return { side, path };
}

/** Whether no commit has touched the files since they were found. Readers write to the `-shm` too. */
export async function isUnchanged(before: DatabaseFiles): Promise<boolean> {
  const stateOf = ({ files }: DatabaseFiles) =>
    [...files].filter(([suffix, { size }]) => suffix !== "-shm" && size > 0)
      .map(([suffix, { id, size, version, mtime }]) => [suffix, id, size, version, mtime.sec, mtime.nsec])
      .join();
  return stateOf(before) === stateOf(await databaseFiles(before.place));
}

/** Whether a lock or an open descriptor shows that the database is in use. A remote side is that of `tree`. */
export async function isOpen(
  { place, files, isDatabase }: DatabaseFiles,
  tree: Tree | undefined,
): Promise<boolean> {
  if (!isDatabase || !files.has("")) return false;
  return await isFileOpen(place, tree);
}

async function isFileOpen({ side, path }: CopyLocation, tree: Tree | undefined): Promise<boolean> {
  return side.isRemote
    ? tree !== undefined && await isOpenInTree(tree, path)
    : askHere(path, (fd) => useOf(fd) === "open");
}

export async function checkClosed(database: DatabaseFiles, tree: Tree | undefined): Promise<void> {
  if (!await isOpen(database, tree)) return;
  throw new NineError(
    "EBUSY",
    `The SQLite database ${database.place.path} is open: close its programs first`,
  );
}

/**
 * With `journal_mode=MEMORY` or `OFF`, only the writer's lock shows that the file may have half of a transaction. A journal
 * that nobody has open is left over from an earlier connection, and says nothing about this one.
 */
export async function checkCommitted(
  { place, files, journal, isDatabase }: DatabaseFiles,
  tree: Tree | undefined,
): Promise<void> {
  const { side, path } = place;
  if (!isDatabase || journal !== undefined) return;
  const isLocked = side.isRemote
    ? tree !== undefined && await isExclusiveInTree(tree, path)
    : askHere(path, (fd) => isLockedAgainst(fd, "read", EXCLUSIVE_LOCK));
  if (!isLocked) return;
  if (files.has("-wal") && journalModeOf(await headOf(place, files.get("")!)) === "wal") return;
  if (files.has("-journal") && await isFileOpen(withSuffix(place, "-journal"), tree)) return;
  throw new NineError(
    "EBUSY",
    `A program is writing the SQLite database ${path} without a journal, so a copy could be corrupt: wait, or close that program`,
  );
}

/** A journal without a database may be left over, or may have been brought ahead of this one. Neither is safe to assume. */
export function checkNoStrayJournal(source: DatabaseFiles, { files, journal }: DatabaseFiles): void {
  if (!source.isDatabase || source.journal !== undefined || journal === undefined || files.has("")) return;
  throw new NineError(
    "EEXIST",
    `SQLite would apply ${journal} to the database: move it away, or if it belongs to ${source.place.path}, put it beside that`,
  );
}

/** Renames a database and its `companions` over `target`. In this order, neither is ever beside the other one's journal. */
export async function renameOver(
  from: string,
  companions: readonly string[],
  target: DatabaseFiles,
): Promise<void> {
  const { side, path } = target.place;
  const aside = besidePath(path);
  const replaced = companionsOf(target);
  await using undo = new AsyncDisposableStack();
  for (const suffix of replaced) {
    await side.rename(path + suffix, aside + suffix);
    undo.defer(() => side.rename(aside + suffix, path + suffix));
  }
  await side.rename(from, path);
  undo.move();
  for (const suffix of companions) await side.rename(from + suffix, path + suffix);
  for (const suffix of replaced) await side.remove(aside + suffix);
}

/** The suffixes of the files beside a database. The neighbours of any other file are none of its business. */
export function companionsOf({ files, isDatabase }: DatabaseFiles): string[] {
  return isDatabase ? [...files.keys()].filter((suffix) => suffix !== "") : [];
}

async function headOf({ side, path }: CopyLocation, { size }: CopyAttr): Promise<Uint8Array> {
  const head = new Uint8Array(HEAD_BYTES);
  if (size < HEAD_BYTES) return head;
  try {
    await using source = await side.source(path, HEAD_BYTES);
    await source.read(head);
  } catch (thrown) {
    // A file that is damaged or write-only can still be replaced or moved. An unread journal may hold commits.
    const isJournal = COMPANIONS.some((suffix) => path.endsWith(suffix));
    if (isJournal && await side.stat(path)) throw thrown;
  }
  return head;
}

async function isOpenInTree(tree: Tree, path: string): Promise<boolean> {
  await using file = await tree.open(path, O.RDONLY);
  const wholeFile = { type: "write", start: 0, length: 0, procId: 0, clientId: "copy" } as const;
  // Only volumes have the attribute, and not every server has locks.
  const signs = await Promise.allSettled([file.getxattr(WRITING_XATTR), file.getlock(wholeFile)]);
  return signs.some((sign) => sign.status === "fulfilled" && sign.value !== undefined);
}

async function isExclusiveInTree(tree: Tree, path: string): Promise<boolean> {
  await using file = await tree.open(path, O.RDONLY);
  const wanted = { type: "read", ...EXCLUSIVE_LOCK, procId: 0, clientId: "copy" } as const;
  // Not every server has locks.
  return await file.getlock(wanted).then((lock) => lock !== undefined, () => false);
}

function askHere(path: string, ask: (fd: number) => boolean): boolean {
  const fd = c.open(new TextEncoder().encode(`${path}\0`), OPEN.RDONLY | OPEN.CLOEXEC, 0);
  if (fd < 0) {
    // A file that is gone or write-only can still be replaced.
    if (errno() === Errno.ENOENT || errno() === Errno.EACCES) return false;
    throw failure(errno(), `Open ${path}`);
  }
  const answer = ask(fd);
  c.close(fd);
  return answer;
}
