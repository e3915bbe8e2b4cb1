/** Sends the files that programs keep writing, whose ordinary copies would be given up again and again. */
import { Errno, NineError } from "../../../../../os/mod.ts";
import { HEAD_BYTES, journalModeOf } from "../../../../../state/store/sqlite_files.ts";
import { blocksOf } from "../../block_hashes.ts";
import type { Pass } from "../pass.ts";
import { type Name, seeTree, WRITING } from "../seen.ts";
import { sendFile } from "../send/send.ts";
import { BLOCK_BYTES, mtimeMsOf } from "../../entry.ts";
import { Unfinished } from "../../pending/backlog.ts";
import type { BusyFile } from "../../pending/busy_files.ts";
import { busyStep, pauseAfter, PERIOD_MS, REST_MS } from "../../pending/busy_rules.ts";
import { type BusyCopy, readBusy } from "./read_busy.ts";
import { dropCopy, storeUnfinished } from "./unfinished_copies.ts";

const UNFINISHED = "A program keeps rewriting it, so the backup has an unfinished copy";
const REWRITTEN = "It keeps changing while it is copied, and is sent once the program pauses";
const NOT_COMPARED = "It keeps changing, and is compared with the volume's version once the program pauses";

/** Copies or postpones the folder's file if it is busy. Returns false if it is to be treated like any other file. */
export async function sendIfBusy(pass: Pass, name: Name): Promise<boolean> {
  const { path, folder, base } = name;
  const { backlog, disk } = pass.options;
  if (folder?.kind === "file") backlog.busy.appends.follow(path, mtimeMsOf(folder));
  const earlier = backlog.earlierTry(path);
  if (earlier === undefined) return false;
  if (folder?.kind !== "file" || folder.stamp === base?.folder.stamp) {
    backlog.busy.forget(path);
    return false;
  }
  const nowMs = performance.now();
  const file = backlog.busy.follow(path, folder.stamp, earlier.sinceMs);
  // Writes through a mapping spoil one copy after the other, and leave the stamp as it is.
  if (file.stamp !== folder.stamp || earlier.spoiltTries > 1 && !file.isCopying) {
    file.wasReplaced = !file.stamp.startsWith(`${folder.id} `);
    file.stamp = folder.stamp;
    file.changedMs = nowMs;
    if (earlier.wasCopying && !file.isCopying) file.spoiltCopies++;
  }
  if (file.changedMs === undefined) return false;

  if (!file.isCopying) {
    // A file that has failed is listed as a problem, so no command waits for it.
    const awaitedInMs = file.error ? Infinity : backlog.busy.awaitedInMs(file.triedMs);
    const step = busyStep({
      size: folder.size,
      unchangedMs: nowMs - file.changedMs,
      spoiltCopies: file.spoiltCopies,
      wasTried: file.attempts > 0,
      dueInMs: Math.min(file.dueMs - nowMs, awaitedInMs),
    });
    // Only a database's own rule knows whether a transaction is under way.
    if (step.kind === "ordinary" || journalModeOf(disk.head(path, HEAD_BYTES))) return false;
    if (step.kind === "wait") {
      lookAgain(pass, path, file, step.ms);
      return true;
    }
    file.isCopying = true;
    file.attempts++;
  }
  if (!pass.maySend(path)) return true;
  if (isOnlyLocalEdit(name)) await copy(pass, name, file);
  else {
    file.isCopying = false;
    file.error = NOT_COMPARED;
    lookAgain(pass, path, file, REST_MS);
  }
  return true;
}

/** Whether the folder's file can replace the volume's without a comparison. */
function isOnlyLocalEdit({ tree, base }: Name): boolean {
  if (tree === undefined) return true;
  return base?.kind === "file" && base.damaged === undefined &&
    tree.id === base.tree.id && tree.version === base.tree.version;
}

/** Begins the copy as a long job, or takes its result. */
async function copy(pass: Pass, name: Name, file: BusyFile): Promise<void> {
  const { path, tree, base } = name;
  const { thin, backlog } = pass.options;
  // The file's directory may be among the queued changes.
  await pass.drainSends();
  const takesUnfinished = !thin.isOn && (await pass.options.tree.coverage()).isExclusive === true;
  // A file that was rewritten during its last copy would be compared in vain.
  const mayPatch = tree?.nlink === 1 && !backlog.busy.unfinished.has(path) && !await thin.hasRows(path);
  const patchable = mayPatch && blocksOf(base!.hashes).length > 0 ? base!.hashes : undefined;
  let attempt: Attempt;
  try {
    attempt = await pass.long<Attempt>({
      kind: "send",
      path,
      inputs: `busy ${file.attempts} ${takesUnfinished} ${patchable} ${tree?.id} ${tree?.version}`,
      discard: ({ copy }) =>
        copy && "part" in copy.contents && pass.options.tree.dropPart(copy.contents.part),
    }, (own) => timed(() => readBusy(own, path, { patchable, takesUnfinished })));
  } catch (thrown) {
    // No command waits for another try of a file that has failed.
    if (thrown instanceof Unfinished && file.error) return lookAgain(pass, path, file, REST_MS);
    if (thrown instanceof Unfinished) return backlog.unfinished(path);
    file.isCopying = false;
    throw thrown;
  }

  const { beganMs, tookMs, copy, error } = attempt;
  file.isCopying = false;
  file.triedMs = beganMs;
  // A command has asked for this try ahead of its time. The program may yet finish before the regular one.
  if (error === REWRITTEN && beganMs < file.earliestMs) {
    file.dueMs = file.earliestMs;
    return lookAgain(pass, path, file, REST_MS);
  }
  file.failures = copy ? 0 : file.failures + 1;
  file.error = error;
  // The first copy of a log says nothing about the next, which writes only its tail.
  const isFirst = copy?.isComplete && tree === undefined;
  const writtenBytes = copy && !thin.isOn && !isFirst ? writtenBytesOf(copy) : 0;
  file.dueMs = performance.now() + pauseAfter({ tookMs, writtenBytes, failures: file.failures });
  file.earliestMs = beganMs + PERIOD_MS;
  if (copy?.isComplete) {
    // A small file is read in an instant, so it counts as being written only if it was open then.
    const local = { ...copy.local, isBusy: copy.local.entry.size > BLOCK_BYTES && !file.wasReplaced };
    await sendFile(pass, name, local, tree && await seeTree(pass, name), copy.contents);
    if (backlog.busy.unfinished.has(path)) await dropCopy(pass, path);
  } else if (copy) await storeUnfinished(pass, name, copy);
  if (copy) file.sinceMs = beganMs;
  lookAgain(pass, path, file, REST_MS);
}

interface Attempt {
  readonly beganMs: number;
  readonly tookMs: number;
  readonly copy?: BusyCopy;
  /** Why there is no copy. */
  readonly error?: string;
}

async function timed(read: () => Promise<BusyCopy>): Promise<Attempt> {
  const beganMs = performance.now();
  try {
    const copy = await read();
    return { beganMs, tookMs: performance.now() - beganMs, copy };
  } catch (thrown) {
    if (!(thrown instanceof NineError)) throw thrown;
    // A full disk, for example, must not be filled again at once either.
    const error = thrown.errno === Errno.ESTALE ? REWRITTEN : thrown.message;
    return { beganMs, tookMs: performance.now() - beganMs, error };
  }
}

function writtenBytesOf({ contents, local }: BusyCopy): number {
  return "part" in contents ? local.entry.size : contents.blocks.size * BLOCK_BYTES;
}

function lookAgain({ options: { backlog } }: Pass, path: string, file: BusyFile, ms: number): void {
  const reason = file.error ?? (backlog.busy.unfinished.has(path) ? UNFINISHED : WRITING);
  backlog.awaitWriter(path, {
    ms: Math.min(ms, REST_MS),
    sinceMs: file.sinceMs,
    reason,
    isFailure: file.error !== undefined,
  });
}
