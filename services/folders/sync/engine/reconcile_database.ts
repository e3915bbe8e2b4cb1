import { isHot } from "../../../../state/store/sqlite_files.ts";
import { type LocalFile, racyMs } from "../disk/local_file.ts";
import { move } from "../disk/replacer.ts";
import { changedMeanwhile, split } from "../entry.ts";
import type { TreeChange } from "../tree/tree_writer.ts";
import type { Entry, Side } from "../types.ts";
import { syncAttributes } from "./attributes.ts";
import {
  type DatabaseFile,
  type DatabaseName,
  databaseUse,
  findDatabase,
  headOf,
  isWrittenWithoutJournal,
  readDatabase,
} from "./database/database_files.ts";
import { copyIfBusy, prepareCopiedSend } from "./database/copy_if_busy.ts";
import type { QuickCopy } from "./database/quick_copy.ts";
import { mayDelete } from "./deletion.ts";
import { followRename } from "./follow_rename.ts";
import { Look } from "../pending/marks.ts";
import type { Pass, Staged } from "./pass.ts";
import { stageFile } from "./receive.ts";
import { addsNothing, markOtherNames } from "./reconcile.ts";
import { waitForWriter, waitsForRest } from "./seen.ts";
import { type Outgoing, prepareSend } from "./send/send.ts";
import { isFromBeforeRule, isLeftBehind } from "./database/stale_journal.ts";
import type { Use } from "../../../../os/libc/file_use.ts";
import { NineError } from "../../../../os/mod.ts";
import { Unconfirmed } from "../pending/backlog.ts";

type Files = readonly DatabaseFile[];
type Ignores = (path: string) => boolean;

const OTHER = { folder: "tree", tree: "folder" } as const;
/** A writer that copies file by file has this long to bring the journal after the database. */
const JOURNAL_MS = 3000;

/**
 * Brings an SQLite database and its journals into step as one, since SQLite applies any journal that it finds beside a
 * database. The ignore rule of the database holds for its journals. False if there is no database at `path`.
 *
 *     Folder: commits to app.db-wal
 *     Tree: gets another app.db
 *     Both show: the tree's app.db, and the folder's files as app.db.conflict-… and app.db.conflict-…-wal
 */
export async function reconcileDatabase(pass: Pass, path: string, ignores: Ignores): Promise<boolean> {
  const { index, backlog } = pass.options;
  const names = await findDatabase(pass, path);
  if (names === undefined) return false;
  if (ignores(path)) {
    for (const name of names) if (name.base) index.forget(name.path);
    return true;
  }
  backlog.databases.add(path);
  if (!names[0].folder && !names[0].tree) {
    // In the tree, a journal without its database would bring that database back from other nodes.
    const staysHere = names.every(({ tree, base }) => !tree && !base);
    if (staysHere) backlog.note(path, "unsynced", "The database is gone, so its journal is not sent");
    return staysHere;
  }
  try {
    await reconcileFiles(
      pass,
      names.filter(({ suffix, path }) => suffix !== "-shm" || !ignores(path)),
      ignores,
    );
  } catch (thrown) {
    pass.failed(path, thrown);
  }
  return true;
}

async function reconcileFiles(pass: Pass, names: readonly DatabaseName[], ignores: Ignores): Promise<void> {
  const [{ folder, base }] = names;
  if (
    names.every((one) =>
      one.folder?.stamp === one.base?.folder.stamp && one.tree?.stamp === one.base?.tree.stamp
    )
  ) return;
  const isLoneAndNew = !base && names.flatMap((one) => [one.folder, one.tree]).filter(Boolean).length === 1;
  if (isLoneAndNew && await followRename(pass, names[0], folder ? "folder" : "tree")) return;
  if (await copyIfBusy(pass, names, (files, copy) => reconcileRead(pass, files, ignores, "open", copy))) {
    return;
  }
  const use = useIn(pass, names);
  if (await waitsForProgram(pass, names, use === "open")) return;
  await reconcileRead(pass, await readDatabase(pass, names), ignores, use);
}

/** True if both sides have the same data now. With `copy`, the folder's files were read from that. */
async function reconcileRead(
  pass: Pass,
  files: Files,
  ignores: Ignores,
  use: Use,
  copy?: QuickCopy,
): Promise<boolean> {
  const { index, backlog, direction } = pass.options;
  const [{ path, folder, tree, base }] = files;
  if (folder && tree) markOtherNames(pass, files[0]);
  if (await partStaleJournal(pass, files, ignores) || keepsForJournal(pass, files)) return false;
  const source = sourceOf(files);
  const hasSameData = files.every(({ data }) => data.folder === data.tree);
  const isKeptBack = direction === (source === "folder" ? "receive-only" : "send-only");
  if (source === "both" || isKeptBack && !hasSameData && !base && folder && tree) {
    await conflict(pass, files);
    return false;
  }
  // A program that only reads makes a `-shm` and an empty log. Its close has an event.
  const mayTidy = use === "idle" || use === "unknown" && source === "folder";
  if (!hasSameData || mayTidy && !isKeptBack && files.some(differs)) {
    if (!files[0][source] && !await mayDelete(pass, files[0], OTHER[source])) return false;
    if (source === "folder" && !folder) {
      files = files.map((file) => ({
        ...file,
        folder: undefined,
        seen: { ...file.seen, folder: undefined },
      }));
    }
    if (!await (source === "folder" ? send(pass, files, copy) : receive(pass, files))) return false;
  }
  for (const file of files) {
    const { folder, tree } = file.seen;
    if (folder?.isRacy && file.suffix !== "-shm") backlog.postpone(path, racyMs(folder.entry));
    if (differs(file)) continue;
    if (folder) await syncAttributes(pass, file, folder, tree!);
    else if (file.base) index.forget(file.path);
  }
  return true;
}

/** Postpones a database that is in a transaction without a write-ahead log, or whose stamps might not show a write. */
async function waitsForProgram(
  pass: Pass,
  names: readonly DatabaseName[],
  isOpen: boolean,
): Promise<boolean> {
  const [{ path }] = names;
  if (isOpen && hasUnjournaledWriter(pass, names)) {
    waitForWriter(pass, path);
    return true;
  }
  for (const name of names) {
    const { folder, suffix } = name;
    if (!folder || suffix === "-shm") continue;
    if (isOpen && waitsForRest(pass, path, folder)) return true;
    const racy = racyMs(folder);
    if (!isOpen && racy > 0) pass.options.backlog.postpone(path, racy);
    else if (suffix === "" && racy > 0) waitForWriter(pass, path, racy);
    else if (isOpen && suffix === "-journal" && isHot(await headOf(pass, name, "folder"))) {
      waitForWriter(pass, path);
    } else continue;
    return true;
  }
  return false;
}

function hasUnjournaledWriter({ options: { disk } }: Pass, names: readonly DatabaseName[]): boolean {
  function open(suffix: DatabaseName["suffix"]): LocalFile | undefined {
    const name = names.find((one) => one.suffix === suffix);
    return name?.folder && disk.open(name.path);
  }
  using database = open("");
  using journal = open("-journal");
  using log = open("-wal");
  return database !== undefined && isWrittenWithoutJournal(database, journal, log);
}

/** The side whose files the other one gets. Written data wins over removed data, and that over files without data. */
function sourceOf(files: Files): Side | "both" {
  const differing = files.filter(({ data }) => data.folder !== data.tree);
  const inFolder = differing.some(({ data, base }) =>
    data.folder !== undefined && data.folder !== base?.hashes
  );
  const inTree = differing.some(({ data, base, seen: { folder, tree } }) =>
    data.tree !== undefined && data.tree !== base?.hashes &&
    // The trace of an interrupted copy.
    !(folder &&
      (base
        ? folder.hashes !== base.hashes && addsNothing(tree!, folder, base.hashes)
        : tree!.entry.size === 0))
  );
  const [database] = files;
  if (inFolder && (inTree || !database.folder)) return "both";
  if (inFolder || inTree) return inFolder ? "folder" : "tree";
  if (differing.length > 0) return differing[0].data.tree === undefined ? "tree" : "folder";
  return files.some((file) => differs(file) && file.seen.tree?.hashes !== file.base?.hashes)
    ? "tree"
    : "folder";
}

/** True if the tree has a journal that would corrupt its database. The two are parted, now or in a later pass. */
async function partStaleJournal(pass: Pass, files: Files, ignores: Ignores): Promise<boolean> {
  const { index, backlog, direction, replacer, mark } = pass.options;
  const [database, ...journals] = files;
  for (const journal of journals) {
    const { path } = journal;
    const isOrphan = !database.tree && journal.data.tree !== undefined &&
      journal.data.tree !== journal.data.folder &&
      (!database.base || database.data.folder !== database.base.hashes);
    const isOld = isOrphan || ignores(path) && isFromBeforeRule(index, database, journal);
    if (!isOld && (direction === "send-only" || !await isLeftBehind(pass, database, journal))) continue;
    const leftMs = isOld ? 0 : JOURNAL_MS - backlog.waitedMs(database.path);
    if (leftMs > 0) backlog.postpone(database.path, leftMs);
    else if (direction === "receive-only") {
      backlog.note(
        database.path,
        "skipped",
        `In the volume, ${path} belongs to an earlier database: rename it there`,
        { isFailure: true },
      );
    } else if (isOld) {
      const aside = replacer.conflictPath(path);
      await applyTogether(pass, files, [{ op: "rename", from: path, path: aside }]);
      for (const one of [path, aside]) mark(one, Look.ALL);
    } else await conflict(pass, files, [{ op: "remove", path }]);
    return true;
  }
  return false;
}

/** One node has deleted or renamed a database while another committed to its log. As with any edit, the file stays. */
function keepsForJournal(pass: Pass, [{ path, tree, base }, ...journals]: Files): boolean {
  const { backlog, index, mark } = pass.options;
  if (tree || !base || !journals.some(({ data }) => data.tree)) return false;
  const leftMs = JOURNAL_MS - backlog.waitedMs(path);
  if (leftMs > 0) backlog.postpone(path, leftMs);
  else {
    index.forget(path);
    mark(path, Look.ALL);
  }
  return true;
}

/** Moves the files of the side that gives way to one conflict name. Both databases are then copied. */
async function conflict(pass: Pass, files: Files, repairs: readonly TreeChange[] = []): Promise<void> {
  const { direction, replacer, disk, index, mark } = pass.options;
  const [{ path, folder, tree }] = files;
  const aside = replacer.conflictPath(path);
  const isReplacement = tree !== undefined && repairs.length === 0;
  // Files that may be open must stay in place, and their commits should not wait for the user to be backed up.
  const treeGivesWay = direction === "send-only" ||
    direction === "both" && isReplacement && folder !== undefined && useIn(pass, files) === "unknown";
  if (isReplacement && !treeGivesWay) {
    // The replacement is written first: a program that finds no database makes an empty one.
    if (!await receive(pass, files, aside)) return;
    for (const file of files) {
      if (!file.tree) index.forget(file.path);
      for (const one of [file.path, aside + file.suffix]) mark(one, Look.ALL);
    }
    return;
  }
  if (treeGivesWay) {
    const moved = files.filter((file) => file.tree);
    await applyTogether(
      pass,
      files,
      moved.map(({ path, suffix }) => ({ op: "rename", from: path, path: aside + suffix })),
    );
  } else {
    if (!await pass.mayReceive(path, "write", tree?.stamp)) return;
    checkIdle(pass, files);
    await applyTogether(pass, files, repairs);
    // If the moves fail, the folder's journal must not count as deleted.
    for (const repair of repairs) index.forget(repair.path);
    checkIdle(pass, files);
    for (const file of files) if (file.folder) move(disk, file.path, aside + file.suffix);
    pass.touched.add(split(path)[0]);
  }
  for (const file of files) {
    index.forget(file.path);
    for (const one of [file.path, aside + file.suffix]) mark(one, Look.ALL);
  }
}

/** The files to remove, and then those to write. In this order no database is ever beside another one's journal. */
function stepsOf(files: Files, source: Side): { removed: Files; written: Files } {
  const changed = files.filter(differs);
  const goes = (file: DatabaseFile) => !file[source] || file.suffix !== "" && differs(files[0]);
  return {
    removed: changed.filter((file) => file[OTHER[source]] && goes(file)).reverse(),
    written: changed.filter((file) => file[source]),
  };
}

async function send(pass: Pass, files: Files, copy: QuickCopy | undefined): Promise<boolean> {
  const { disk, tree, index } = pass.options;
  const [{ path, folder }] = files;
  if (!pass.maySend(path)) return false;
  const { removed, written } = stepsOf(files, "folder");
  const steps = removed.map(({ path }): Outgoing => ({
    change: { op: "remove", path },
    note: { path },
    done: () => index.forget(path),
  }));
  try {
    for (const file of written) {
      const local = file.seen.folder!;
      const remote = removed.includes(file) ? undefined : file.seen.tree;
      steps.push(
        await (copy
          ? prepareCopiedSend(pass, copy, file, local, remote)
          : prepareSend(pass, file, local, remote)),
      );
    }
    if (!copy && disk.stat(path)?.stamp !== folder?.stamp) throw changedMeanwhile(path);
    for (const { note } of steps) pass.noteSend(note);
    pass.writeSendNotes();
    const entries = await applyTogether(pass, files, steps.map(({ change }) => change));
    for (const [i, { done }] of steps.entries()) done(entries[i]);
    return true;
  } finally {
    for (const { change } of steps) {
      if (change.op === "put" && "part" in change.source) await tree.dropPart(change.source.part);
    }
  }
}

/** With `aside`, the folder's files are kept under that name. */
async function receive(pass: Pass, files: Files, aside?: string): Promise<boolean> {
  const { disk, index, replacer } = pass.options;
  if (pass.options.direction === "send-only") return await pass.mayReceive(files[0].path, "write");
  let isAdmitted = true;
  for (const { path, tree } of files.filter(differs)) {
    if (!await pass.mayReceive(path, tree ? "write" : "remove", tree?.stamp)) isAdmitted = false;
  }
  if (!isAdmitted) return false;
  checkIdle(pass, files);
  const { removed, written } = aside === undefined
    ? stepsOf(files, "tree")
    : { removed: files.filter(({ folder }) => folder), written: files.filter(({ tree }) => tree) };
  const all: Staged[] = [];
  try {
    for (const file of written) {
      const old = removed.includes(file) ? undefined : file.seen.folder;
      // Blocks are taken from the old file only if it is the base.
      const base = old?.hashes === file.base?.hashes ? file.base : undefined;
      all.push(await stageFile(pass, { ...file, base }, file.seen.tree!, old));
    }
    // Checks that the files were read from one state of the tree.
    await applyTogether(pass, files, []);
    await disk.sync(new Set(all.map(({ staged }) => staged)));
    disk.release();
    checkIdle(pass, files);
    pass.touched.add(split(files[0].path)[0]);
    for (const { path, folder, suffix } of removed) {
      if (aside === undefined) replacer.remove(disk, path, folder!);
      else move(disk, path, aside + suffix);
      index.forget(path);
    }
    for (const { place } of all) place();
    return true;
  } finally {
    for (const { staged } of all) replacer.discard(disk, staged);
  }
}

function applyTogether(
  pass: Pass,
  files: Files,
  changes: readonly TreeChange[],
): Promise<(Entry | undefined)[]> {
  const expected = new Map(files.map(({ path, tree }) => [split(path)[1], tree?.stamp]));
  return pass.options.tree.applyTogether(split(files[0].path)[0], expected, changes);
}

/** Throws if a program may have one of the folder's files open, or has changed or made one since they were found. */
function checkIdle(pass: Pass, files: Files): void {
  const use = useIn(pass, files);
  if (use === "open") {
    throw new NineError("ETXTBSY", "A program has the database open: the change waits until it is closed");
  }
  if (use === "unknown" && !pass.options.backlog.released.has(files[0].path)) {
    throw new Unconfirmed(
      "replace database",
      "The node cannot tell whether this database is open, as it belongs to another user or is on a network file system",
    );
  }
  for (const { path, folder } of files) {
    if (pass.options.disk.stat(path)?.stamp !== folder?.stamp) throw changedMeanwhile(path);
  }
}

function useIn({ options: { disk } }: Pass, names: readonly DatabaseName[]): Use {
  return databaseUse(disk, names.filter(({ folder }) => folder).map(({ path }) => path));
}

function differs({ seen }: DatabaseFile): boolean {
  return seen.folder?.hashes !== seen.tree?.hashes;
}
