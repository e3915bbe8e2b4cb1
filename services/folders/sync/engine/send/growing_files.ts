/** Decides which files are sent with the mark of state/store/growing_mark.ts, and removes the mark when they rest. */
import { ignoreErrno } from "../../../../../os/mod.ts";
import type { Base } from "../../bases/base_index.ts";
import { blocksOf, hashLike } from "../../block_hashes.ts";
import { attempt } from "../../disk/disk.ts";
import { BLOCK_BYTES, blockCount, mtimeMsOf } from "../../entry.ts";
import { OPEN_REST_MS, PERIOD_MS, REST_MS } from "../../pending/busy_rules.ts";
import { Look } from "../../pending/marks.ts";
import { findInTree } from "../find_in_tree.ts";
import type { Pass } from "../pass.ts";
import type { Name, Seen } from "../seen.ts";

/** Whether the file that is about to be sent is still being written, and does not continue its last complete version. */
export async function isGrowing(pass: Pass, { path, base }: Name, local: Seen): Promise<boolean> {
  const { appends } = pass.options.backlog.busy;
  const { kind, size } = local.entry;
  if (kind !== "file") return false;
  const writtenMs = mtimeMsOf(local.entry);
  const ageMs = Math.abs(Date.now() - writtenMs);
  const isBeingWritten = local.isBusy === true || local.isOpen === true && ageMs < OPEN_REST_MS;
  if (!isBeingWritten && ageMs >= REST_MS) return false;

  const wasMarked = base?.tree.growing !== undefined;
  const extendsBase = base !== undefined && await isLongerVersionOf(pass, path, local, base);
  const runMs = appends.follow(path, writtenMs);
  if (runMs !== undefined && extendsBase) return isBeingWritten || wasMarked || runMs >= REST_MS;
  appends.forget(path);
  // Every file begins with no bytes, so an empty version proves nothing.
  if (extendsBase && !wasMarked && base.size > 0) return false;
  if (isBeingWritten) return wasMarked || size !== (base?.size ?? 0);
  appends.begin(path, writtenMs);
  return false;
}

/** Whether the folder's file begins with all bytes of its base, and has more. */
async function isLongerVersionOf(pass: Pass, path: string, local: Seen, base: Base): Promise<boolean> {
  const { disk, keys } = pass.options;
  if (local.entry.size <= base.size) return false;
  const before = blocksOf(base.hashes);
  if (before.length !== blockCount(base.size)) return false;
  const now = blocksOf(local.hashes);
  // A file that can no longer be read up to there has been emptied or removed, so it counts as not continued.
  using file = local.bytes ? undefined : attempt(() => disk.open(path));
  for (const [block, hash] of before.entries()) {
    if (now[block] === hash) continue;
    // The base's last block is shorter than the file's, and the others may have been hashed with other cuts.
    const bytes = local.bytes?.subarray(0, base.size) ?? attempt(() => file?.readBlock(block, base.size));
    if (bytes === undefined || hashLike(hash, block, bytes, keys.idOf) !== hash) return false;
    await pass.yieldIfDue(BLOCK_BYTES);
  }
  return true;
}

/**
 * Call at the end of every pass. Removes this folder's marks from the files that have come to rest, and notes when to look at the
 * others again. They are no items of the backlog, since a mark must hold up no command.
 */
export async function unmarkRestingFiles(pass: Pass): Promise<void> {
  const { index, backlog, direction } = pass.options;
  const { busy } = backlog;
  busy.appends.expire(Date.now());
  busy.restDueMs = Infinity;
  if (direction === "receive-only") return;
  await pass.drainSends();
  for (const path of index.growingPaths("here")) {
    // A later pass decides about its next version.
    if (backlog.isRetried(path)) continue;
    const base = index.get(path)!;
    const waitMs = msUntilRest(pass, path, base);
    if (waitMs <= 0 && await unmark(pass, path, base)) continue;
    busy.restDueMs = Math.min(busy.restDueMs, performance.now() + (waitMs > 0 ? waitMs : PERIOD_MS));
  }
}

/** Infinity if the file is no longer the one that was sent: the pass that finds that change sends or deletes it. */
function msUntilRest({ options: { disk, backlog } }: Pass, path: string, base: Base): number {
  using file = attempt(() => disk.open(path));
  if (file?.entry.size !== base.size || file.entry.mtime !== base.folder.mtime) return Infinity;
  const writtenMs = mtimeMsOf(file.entry);
  const ageMs = Math.abs(Date.now() - writtenMs);
  if (attempt(() => file.isOpenForWriting()) !== false) return OPEN_REST_MS - ageMs;
  return backlog.busy.appends.follow(path, writtenMs) === undefined ? 0 : REST_MS - ageMs;
}

/** False if the volume refuses, as on a full disk. The contents are in sync all the same, so that is no problem of the folder. */
async function unmark(pass: Pass, path: string, base: Base): Promise<boolean> {
  const { tree, index, mark } = pass.options;
  const before = await ignoreErrno(["EACCES"], findInTree(pass, path));
  if (before?.id !== base.tree.id || before.version !== base.tree.version) return false;
  const [result] = await tree.apply([{ op: "unmark", path, expected: before.stamp }]);
  if (result === undefined || "errno" in result) return false;
  const stamp = before.stamp === base.tree.stamp ? result.stamp : "";
  index.set(path, { ...base, tree: { ...base.tree, stamp, version: result.version, growing: undefined } });
  if (stamp === "") mark(path, Look.TREE);
  return true;
}
