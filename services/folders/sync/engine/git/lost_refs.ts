import { Buffer } from "node:buffer";
import { isName, lostName } from "../../../../../state/entries/mod.ts";
import type { Disk } from "../../disk/disk.ts";
import { BLOCK_BYTES, childOf, hashOf, split } from "../../entry.ts";
import { Look } from "../../pending/marks.ts";
import type { Pass } from "../pass.ts";
import { type Name, seeTree, withBytes } from "../seen.ts";
import { ignoreErrno, ignoreErrnoSync, NineError } from "../../../../../os/mod.ts";
import type { Entry } from "../../types.ts";
import { conflictRef, newlyPacked, PACKED_REFS, refsIn } from "../../../../../lib/git_refs.ts";
import { gitPathOf } from "./git.ts";

const REFLOG = /^logs\/(refs\/(?:stash|heads\/.+))$/;
const REFLOG_LINE = /^([0-9a-f]{40,64}) ([0-9a-f]{40,64}) (.*)\n/gm;
const READ_BYTES_MAX = 16 << 20;

/** The log of a ref in the repository `dir`, whose version from this folder has become the conflict file `path`. */
export interface LostLog {
  readonly dir: string;
  readonly ref: string;
  readonly path: string;
}

interface LogEntry {
  readonly before: string;
  readonly after: string;
  /** Author, time and message. */
  readonly rest: string;
}

/**
 * Keeps the branches and tags of this folder's `packed-refs` when it loses a conflict. git reads no conflict file of that
 * name, so the current branch could be gone. Call it before the name is reconciled.
 *
 *     A: commits to main, and runs git gc
 *     B: commits to main and to a new branch topic, and runs git gc
 *     Both show: A's main, and B's topic and main.conflict-…
 */
export async function keepLostRefs(pass: Pass, name: Name): Promise<void> {
  const { tree } = pass.options;
  const [dir, own] = split(name.path);
  const lost = lostName(own) === PACKED_REFS && await ownLostVersion(pass, name);
  if (!lost) return;
  const [winner] = await tree.load(dir, [PACKED_REFS]);
  if (!("entry" in winner) || !winner.bytes) return;
  const kept = refsIn(winner.bytes);
  for (const [ref, id] of refsIn(lost)) {
    if (kept.get(ref) === id || !ref.split("/").every(isName)) continue;
    // A loose ref that is in the way is the newer one.
    ignoreErrnoSync(
      ["EEXIST", "ESTALE", "ENAMETOOLONG", "EINVAL"],
      () => writeRef(pass, childOf(dir, kept.has(ref) ? ref + own.slice(PACKED_REFS.length) : ref), id),
    );
    await pass.yieldIfDue();
  }
}

/**
 * Keeps the commits that one side has packed while the other wrote the same branch. It needs no reflog, which a bare repository
 * lacks. Call it before `packed-refs` and the refs are reconciled. Changes that the folder had already sent meet in the volume,
 * which makes the same check.
 *
 *     A: pushes to main, and runs git gc
 *     B: pushes to main
 *     Both show: B's main, and A's commit as main.conflict-…
 */
export async function keepPackedCommits(pass: Pass, name: Name): Promise<void> {
  const { disk, index, tree, direction } = pass.options;
  const { path, base } = name;
  if (direction !== "both" || gitPathOf(pass, path)?.rest !== PACKED_REFS) return;
  if (base && name.folder?.stamp === base.folder.stamp && name.tree?.stamp === base.tree.stamp) return;
  async function inTree(path: string): Promise<Uint8Array> {
    const [dir, own] = split(path);
    const [found] = await ignoreErrno(["ESTALE"], tree.load(dir, [own])) ?? [];
    return found && "entry" in found && found.entry.kind === "file" && found.bytes || new Uint8Array();
  }
  const read = { folder: (path: string) => bytesAt(disk, path), tree: inTree };
  const packed = { folder: read.folder(path), tree: await read.tree(path) };
  const isAsBase = (bytes: Uint8Array) => base ? hashOf(bytes) === base.hashes : bytes.length === 0;
  // If both have changed, `keepLostRefs` sees the conflict.
  if (isAsBase(packed.folder) === isAsBase(packed.tree)) return;
  const [packer, other] = isAsBase(packed.tree) ? ["folder", "tree"] as const : ["tree", "folder"] as const;
  for (const [ref, id] of newlyPacked(packed[other], packed[packer])) {
    await pass.yieldIfDue();
    const refPath = childOf(split(path)[0], ref);
    const loose = await read[other](refPath);
    if (loose.length === 0 || (await read[packer](refPath)).length > 0) continue;
    const asPacked = hashOf(`${id}\n`);
    const asLoose = hashOf(loose);
    const asBase = index.get(refPath)?.hashes;
    // An unchanged loose ref is about to be deleted, and a value that both sides had is no new work.
    if (asLoose !== asBase && asPacked !== asBase && asPacked !== asLoose) {
      writeConflictRef(pass, refPath, id);
    }
  }
}

/** Call it before the name is reconciled, and pass the result to `keepLoggedCommits` when the repository's files are in place. */
export async function findLostLog(pass: Pass, name: Name): Promise<LostLog | undefined> {
  const [parent, own] = split(name.path);
  const original = lostName(own);
  const git = original === undefined ? undefined : gitPathOf(pass, childOf(parent, original));
  const ref = git && REFLOG.exec(git.rest)?.[1];
  return git && ref && await ownLostVersion(pass, name) ? { dir: git.dir, ref, path: name.path } : undefined;
}

/**
 * Makes the work of two nodes visible where only a ref's log shows their conflict. After `git gc` on one node, the two have
 * changed different files, and the loose ref hides the packed one. And the log of `refs/stash` is the only list of stashes.
 *
 *     A: commits to main, and runs git gc
 *     B: commits to main
 *     Both show: B's main, and A's commit as main.conflict-…
 */
export function keepLoggedCommits(pass: Pass, { dir, ref, path }: LostLog): void {
  const { disk } = pass.options;
  const refPath = childOf(dir, ref);
  const logPath = childOf(dir, `logs/${ref}`);
  const logFile = disk.find(logPath);
  const kept = logAt(disk, logPath);
  const lost = logAt(disk, path);
  const idAt = (path: string) => bytesAt(disk, path).toString().trim();
  const current = idAt(refPath) || refsIn(bytesAt(disk, childOf(dir, PACKED_REFS))).get(ref);
  if (ref === "refs/stash") {
    if (logFile) writeFile(pass, logPath, unitedStashes(kept, lost, current), logFile);
    return;
  }
  const [parent, branch] = split(refPath);
  const conflicts = [...ignoreErrnoSync(["ESTALE"], () => disk.list(parent)) ?? []].filter((name) =>
    lostName(name) === branch
  );
  const visible = new Set([current, ...conflicts.map((name) => idAt(childOf(parent, name)))]);
  for (const id of new Set([...tipsOf(kept, lost), ...tipsOf(lost, kept)]).difference(visible)) {
    writeConflictRef(pass, refPath, id);
  }
}

/** The commits at which a log ends or breaks off, and of which the other log does not know. */
function tipsOf(log: readonly LogEntry[], other: readonly LogEntry[]): string[] {
  const known = new Set(other.flatMap(({ before, after }) => [before, after]));
  // Earlier entries may only have expired in the other log, and their commits may have been pruned.
  const own = log.slice(log.findLastIndex(({ after }) => known.has(after)) + 1);
  return own.filter(({ after }, i) => own[i + 1]?.before !== after && /[^0]/.test(after)).map(({ after }) =>
    after
  );
}

/** git expects each entry to begin where the one before has ended, and the last one to be the ref's value. */
function unitedStashes(
  kept: readonly LogEntry[],
  lost: readonly LogEntry[],
  current: string | undefined,
): string {
  const all = [...new Map([...lost, ...kept].map((entry) => [entry.after, entry])).values()];
  all.sort((a, b) => Number(a.after === current) - Number(b.after === current));
  return all.map(({ after, rest }, i) =>
    `${all[i - 1]?.after ?? "0".repeat(after.length)} ${after} ${rest}\n`
  ).join("");
}

/** The contents of a new conflict file, if they were this folder's. The commits of an old one may have been pruned. */
async function ownLostVersion(pass: Pass, name: Name): Promise<Uint8Array | undefined> {
  const { disk, index, direction } = pass.options;
  if (name.base || name.folder && name.tree || direction !== "both") return undefined;
  const [dir, own] = split(name.path);
  const base = index.get(childOf(dir, lostName(own)!));
  if (name.folder) return base === undefined ? disk.head(name.path, BLOCK_BYTES) : undefined;
  const { bytes } = await withBytes(pass, name, await seeTree(pass, name));
  return bytes && base?.hashes === hashOf(bytes) ? bytes : undefined;
}

/** Latin-1 keeps the bytes of messages in any encoding. */
function logAt(disk: Disk, path: string): LogEntry[] {
  const lines = bytesAt(disk, path).toString("latin1").matchAll(REFLOG_LINE);
  return Array.from(lines, ([, before, after, rest]) => ({ before, after, rest }));
}

/** Empty if there is no such file. */
function bytesAt(disk: Disk, path: string): Buffer {
  if (disk.find(path)?.kind !== "file") return Buffer.alloc(0);
  using file = disk.open(path);
  if (file.entry.size > READ_BYTES_MAX) throw new NineError("EFBIG", `${path} is larger than 16 MiB`);
  return Buffer.from(file.readAt(0, new Uint8Array(file.entry.size)));
}

/** Does nothing if the folder has that conflict branch already. */
function writeConflictRef(pass: Pass, refPath: string, id: string): void {
  const path = conflictRef(refPath, id);
  ignoreErrnoSync(["EEXIST", "ESTALE", "ENAMETOOLONG"], () => {
    if (!pass.options.disk.find(path)) writeRef(pass, path, id);
  });
}

function writeRef(pass: Pass, path: string, id: string): void {
  writeFile(pass, path, `${id}\n`, undefined);
}

function writeFile(
  { options: { disk, replacer, mark }, touched }: Pass,
  path: string,
  text: string,
  old: Entry | undefined,
): void {
  for (const { index } of path.matchAll(/\//g)) {
    const dir = path.slice(0, index);
    if (disk.stat(dir)) continue;
    disk.mkdir(dir);
    disk.inheritOwner(dir);
  }
  const staged = replacer.stage(path);
  try {
    using file = disk.create(staged);
    disk.inheritOwner(staged);
    file.writeBlock(0, Buffer.from(text, "latin1"));
    file.setAttributes({ mode: 0o644 });
    replacer.place(disk, staged, file.stat(), path, old);
  } finally {
    replacer.discard(disk, staged);
  }
  touched.add(path).add(split(path)[0]);
  mark(path, Look.ALL);
}
