/** Gets a database into the volume although a program keeps committing to it. */
import { Errno, NineError } from "../../../../../os/mod.ts";
import { BLOCK_BYTES, hashOf } from "../../entry.ts";
import { BusyDatabase } from "../../pending/busy_databases.ts";
import { type DatabaseFile, type DatabaseName, isKnownFile, readDatabase } from "./database_files.ts";
import type { Pass } from "../pass.ts";
import { hashBlocks, REST_MS, type Seen } from "../seen.ts";
import { fillPart } from "../send/ingest.ts";
import { type Outgoing, prepareSend } from "../send/send.ts";
import { NoPause, QuickCopy } from "./quick_copy.ts";

const WRITING = "A program is writing it";

/**
 * Postpones a busy database, or copies it and lets `reconcile` decide with that copy in place of the folder's files. `reconcile`
 * returns whether the volume has the copy now. The result is false if the database is to be read where it is.
 */
export async function copyIfBusy(
  pass: Pass,
  names: readonly DatabaseName[],
  reconcile: (files: readonly DatabaseFile[], copy: QuickCopy) => Promise<boolean>,
): Promise<boolean> {
  const { backlog, disk } = pass.options;
  const [{ path, folder, base }] = names;
  const earlier = backlog.earlierTry(path);
  if (earlier === undefined || folder === undefined) return false;
  const stamps = names.map((name) => name.suffix === "-shm" ? "" : name.folder?.stamp).join();
  const database = backlog.busyDatabases.getOrInsertComputed(
    path,
    () => new BusyDatabase(stamps, earlier.sinceMs),
  );
  const beganMs = performance.now();
  const step = database.step(stamps, earlier.wasCopying, beganMs);
  if (step === "ordinary") return false;
  // A receive-only folder would not send the copy.
  const hasIncoming = names.some(({ tree, base }) => tree?.stamp !== base?.tree.stamp);
  if (!hasIncoming && !pass.maySend(path)) return true;
  // Before the copy, so that `reconcile` can give another reason.
  lookAgain(pass, path, database);
  // A command that comes just after the program has stopped waits for the next look, instead of reporting the old failure.
  if (step === "may be resting" && database.error !== undefined) backlog.unfinished(path);
  if (step !== "copy") return true;

  try {
    using copy = new QuickCopy(pass, path);
    await copy.take((entry) => isKnownFile(disk, entry, base));
    const copied = names.map((name) => ({ ...name, folder: copy.files.get(name.path)?.entry }));
    const files = await readDatabase(pass, copied, (name) => readCopied(pass, copy, name));
    if (!await reconcile(files, copy)) {
      database.putOff(performance.now());
      return true;
    }
    database.stored(beganMs, copy.bytes, performance.now());
  } catch (thrown) {
    if (!(thrown instanceof NineError)) throw thrown;
    const mayBeChance = thrown instanceof NoPause || thrown.errno === Errno.ESTALE;
    database.failed(thrown.message, mayBeChance, beganMs, performance.now());
    if (!mayBeChance) throw thrown;
  }
  lookAgain(pass, path, database);
  return true;
}

/** Like `prepareSend`, but a large file's contents come from the copy. */
export async function prepareCopiedSend(
  pass: Pass,
  copy: QuickCopy,
  name: DatabaseName,
  local: Seen,
  remote: Seen | undefined,
): Promise<Outgoing> {
  const { path, base } = name;
  const file = copy.files.get(path)!;
  if (local.bytes || file.offset === undefined) return await prepareSend(pass, name, local, remote);
  const mayPatch = remote?.entry.nlink === 1 && remote.hashes === base?.hashes &&
    !await pass.options.thin.hasRows(path);
  if (mayPatch && local.changed) {
    return await prepareSend(pass, name, local, remote, { blocks: local.changed });
  }
  const { part, hashes } = await fillPart(
    pass,
    path,
    file.entry,
    undefined,
    copy.blocksOf(file, file.offset),
  );
  return await prepareSend(pass, name, { ...local, hashes }, remote, { part });
}

async function readCopied(pass: Pass, copy: QuickCopy, { path, base, suffix }: DatabaseName): Promise<Seen> {
  const file = copy.files.get(path)!;
  const { offset, ...loaded } = file;
  // The log went on growing while it was copied, so its stamp stands for no contents.
  const seen = { ...loaded, isRacy: suffix !== "" };
  if (offset === undefined) return { ...seen, hashes: base!.hashes };
  const blocks = copy.blocksOf(file, offset);
  if (file.entry.size > BLOCK_BYTES) {
    return { ...seen, ...await hashBlocks(pass, path, file.entry, base?.hashes, blocks) };
  }
  const [bytes] = await Array.fromAsync(blocks);
  return { ...seen, bytes, hashes: hashOf(bytes) };
}

function lookAgain({ options: { backlog } }: Pass, path: string, { sinceMs, error }: BusyDatabase): void {
  backlog.awaitWriter(path, {
    ms: REST_MS,
    sinceMs,
    reason: error ?? WRITING,
    isFailure: error !== undefined,
  });
}
