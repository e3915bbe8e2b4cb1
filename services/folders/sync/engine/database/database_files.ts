import { isName } from "../../../../../state/entries/mod.ts";
import {
  type Companion,
  COMPANIONS,
  EXCLUSIVE_LOCK,
  HEAD_BYTES,
  isHot,
  journalModeOf,
  PAGE_BYTES_MIN,
} from "../../../../../state/store/sqlite_files.ts";
import { type LocalFile, racyMs } from "../../disk/local_file.ts";
import { BLOCK_BYTES, changedMeanwhile, split } from "../../entry.ts";
import type { Entry, Side } from "../../types.ts";
import type { Base } from "../../bases/base_index.ts";
import { isStampProof } from "../../bases/content_checks.ts";
import type { Pass } from "../pass.ts";
import { type Name, readLocal, type Seen, seeTree, treeHashes } from "../seen.ts";
import { isLockedAgainst, type Use } from "../../../../../os/libc/file_use.ts";
import type { Disk } from "../../disk/disk.ts";

/** One of the names of an SQLite database. In a list of them, the database itself comes first. */
export interface DatabaseName extends Name {
  readonly suffix: Companion | "";
}

export interface DatabaseFile extends DatabaseName {
  readonly seen: Readonly<Record<Side, Seen | undefined>>;
  /** The hashes, if the file holds data. A `-shm` never does, nor a journal that SQLite would not apply. */
  readonly data: Readonly<Record<Side, string | undefined>>;
}

/** The names of the database at `path` as they are now, also those that neither side has. Undefined for any other file. */
export async function findDatabase(pass: Pass, path: string): Promise<DatabaseName[] | undefined> {
  const { disk, tree, index } = pass.options;
  const [dir, name] = split(path);
  if (!isName(name)) return undefined;
  const suffixes = (["", ...COMPANIONS] as const).filter((suffix) => isName(name + suffix));
  await pass.drainSends();
  const entries = await tree.stat(dir, suffixes.map((suffix) => name + suffix));
  const listed = disk.keepsNames ? undefined : disk.list(dir);
  const names = suffixes.map((suffix, i) => ({
    suffix,
    path: path + suffix,
    tree: entries[i],
    base: index.get(path + suffix),
    folder: listed?.has(name + suffix) === false ? undefined : disk.stat(path + suffix),
  }));
  for (const one of names) if (listed && one.base && !one.folder) disk.checkGone(one.path, listed);
  const kinds = names.flatMap(({ folder, tree, base }) => [folder?.kind, tree?.kind, base?.kind]);
  if (kinds.some((kind) => kind !== undefined && kind !== "file")) return undefined;
  for (const side of ["folder", "tree"] as const) {
    for (const one of names) {
      // An encrypted database is recognised by its journal.
      const head = await headOf(pass, one, side);
      if (one.suffix === "" ? journalModeOf(head) : isHot(head)) return names;
    }
  }
}

/**
 * The one rule for "in use": a lock or an open descriptor on any of the database's files shows it. Readers count too, since
 * a connection keeps a file that is replaced, and pairs it with the new file's journal.
 */
export function databaseUse(disk: Disk, paths: readonly string[]): Use {
  const uses = paths.map((path) => {
    using file = disk.open(path);
    return file.use();
  });
  if (uses.includes("open")) return "open";
  return uses.includes("unknown") ? "unknown" : "idle";
}

/**
 * Whether a program may be in the middle of a transaction that has no journal on disk, as with `journal_mode=MEMORY`. Only its lock
 * shows that. Browsers keep the lock between transactions too, but they use a log or keep their journal open. A journal that is
 * not open is left over from an earlier connection: SQLite closes it whenever it drops the lock (`pager_unlock` in pager.c).
 */
export function isWrittenWithoutJournal(
  database: LocalFile,
  journal: LocalFile | undefined,
  log: LocalFile | undefined,
): boolean {
  if (!isLockedAgainst(database.fd, "read", EXCLUSIVE_LOCK)) return false;
  const head = database.readAt(0, new Uint8Array(Math.min(database.entry.size, HEAD_BYTES)));
  if (log && (log.entry.size > 0 || journalModeOf(head) === "wal")) return false;
  return journal?.use() !== "open";
}

/** Whether the folder's file is a database that is not known to be closed. */
export function mayBeOpenDatabase(disk: Disk, path: string): boolean {
  const entry = disk.stat(path);
  return entry?.kind === "file" && entry.size % PAGE_BYTES_MIN === 0 &&
    journalModeOf(disk.head(path, HEAD_BYTES)) !== undefined && databaseUse(disk, [path]) !== "idle";
}

export async function headOf({ options: { disk, tree } }: Pass, name: Name, side: Side): Promise<Uint8Array> {
  const entry = name[side];
  if (!entry?.size) return new Uint8Array();
  return side === "folder"
    ? disk.head(name.path, HEAD_BYTES)
    : (await tree.readBlock(name.path, entry, 0))[0];
}

/**
 * Reads both sides. The folder's files fit together if its database keeps its stamp until the last of them is read. With
 * `readCopy`, they are read from a copy, in which all files hold data.
 */
export async function readDatabase(
  pass: Pass,
  names: readonly DatabaseName[],
  readCopy?: (name: DatabaseName) => Promise<Seen>,
): Promise<DatabaseFile[]> {
  const files: DatabaseFile[] = [];
  for (const name of names) {
    const folder = name.folder && await (readCopy?.(name) ?? readFolderFile(pass, name));
    const remote = name.tree && await seeTree(pass, name);
    if (remote?.entry.stamp !== name.tree?.stamp) throw changedMeanwhile(name.path);
    const seen = { folder, tree: remote && { ...remote, hashes: await treeHashes(pass, name, remote) } };
    const dataOf = async (side: Side) =>
      name.suffix === "" || readCopy && side === "folder" ||
        isHot(seen[side]?.bytes ?? await headOf(pass, name, side))
        ? seen[side]?.hashes
        : undefined;
    files.push({ ...name, seen, data: { folder: await dataOf("folder"), tree: await dataOf("tree") } });
  }
  return files;
}

/** SQLite writes only the `-shm` through a mapping, so the stamps of the other files hold while they are open. */
async function readFolderFile(pass: Pass, { path, base, suffix }: DatabaseName): Promise<Seen> {
  using file = pass.options.disk.open(path);
  const { entry } = file;
  const isRacy = racyMs(entry) > 0 || suffix === "-shm" && file.isOpenForWriting();
  return {
    entry,
    isRacy,
    ...file.syncedAttributes(),
    ...isKnownFile(pass.options.disk, entry, base)
      ? { hashes: base!.hashes }
      : await readLocal(pass, file, base),
  };
}

/** Whether a large file has the hashes of its base, so that it need not be read. */
export function isKnownFile(disk: Disk, entry: Entry, base: Base | undefined): boolean {
  return entry.size > BLOCK_BYTES && entry.stamp === base?.folder.stamp && isStampProof(disk, entry);
}
