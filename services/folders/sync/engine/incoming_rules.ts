/**
 * A file that is ignored has no backup. So in a folder that is backed up, another node's ignore rules wait in the volume until the
 * user accepts them here, and the folder goes on under the rules on its own disk.
 */
import { shellWord } from "../../../../lib/text/shell_word.ts";
import { joinPath, NineError } from "../../../../os/mod.ts";
import type { BaseIndex } from "../bases/base_index.ts";
import type { Disk } from "../disk/disk.ts";
import { BLOCK_BYTES, childOf, split } from "../entry.ts";
import { type Backlog, Unconfirmed } from "../pending/backlog.ts";
import type { TreeCalls } from "../tree/tree_side.ts";
import type { Direction, Entry } from "../types.ts";
import { CACHE_TAG } from "../ignore/exclusions.ts";
import { holdsRules, IGNORE_FILE, IgnoreRules, mayIgnoreMore } from "../ignore/ignore_rules.ts";
import { decodeRules } from "../ignore/decode_rules.ts";
import { SYNCTHING_FILE } from "../ignore/rule_files.ts";
import { hasSyncthingSyntax } from "../ignore/syncthing_rules.ts";

const FIRST_SYNC = "firstSync";

interface Folder {
  readonly disk: Disk;
  readonly tree: TreeCalls;
  readonly index: BaseIndex;
  readonly backlog: Backlog;
  readonly direction: Direction;
}

/** Call it before a file of rules or a cache tag that has changed in the tree reaches the folder. Throws if it must wait for the user. */
export async function checkRulesAccepted(
  { disk, tree, index, backlog, direction }: Folder,
  { path, folder: local, tree: remote }: { path: string; folder?: Entry; tree?: Entry },
): Promise<void> {
  if (direction === "send-only" || index.meta(FIRST_SYNC) || backlog.released.has(path)) return;
  const { path: top, isBackedUp, excludesCaches } = await tree.coverage();
  const isTag = split(path)[1] === CACHE_TAG;
  if (!(isTag ? excludesCaches : isBackedUp)) return;
  // Another node may have moved a file that was written here.
  const isMoved = remote && index.pathsOf("tree", remote.id).some((other) => other !== path);
  if (remote?.kind === "file" && !isMoved && await tree.isWrittenHere(path, remote)) return;
  const before = local?.kind === "file" ? decodeRules(disk.head(path, BLOCK_BYTES)) : "";
  const after = remote ? await incomingText(tree, path) : "";
  if (isTag && after === before) return;
  if (!isTag && after !== undefined) {
    const isSyncthings = split(path)[1] === SYNCTHING_FILE || hasSyncthingSyntax(after);
    if (isSyncthings ? after === before || after === "" : !mayIgnoreMore(before, after)) return;
  }
  const inTree = shellWord(joinPath(top, path));
  const undo = local ? `lux9 put ${shellWord(joinPath(disk.root, path))} ${inTree}` : `lux9 rm ${inTree}`;
  throw new Unconfirmed(
    "accept rules",
    `${
      remote ? `lux9 cat ${inTree} shows the new rules` : "The file was removed"
    }, and ${undo} undoes the change on all nodes`,
  );
}

/**
 * Whether rules that wait for the user would ignore the path. A node that has those rules removes such a file from the volume
 * to stop sharing it, and keeps its own copy. So that removal must not delete the file here.
 */
export async function isIgnoredElsewhere(
  { tree, backlog }: Folder,
  path: string,
  isDirectory: boolean,
): Promise<boolean> {
  let rules: IgnoreRules | undefined;
  let at = "";
  for (const name of path.split("/")) {
    const file = childOf(at, IGNORE_FILE);
    if (backlog.questionAt(file) === "accept rules" && (await tree.stat(at, [IGNORE_FILE]))[0]) {
      rules = new IgnoreRules(await incomingText(tree, file) ?? "", at, rules);
    }
    at = childOf(at, name);
    if (rules?.ignores(at, at !== path || isDirectory)) return true;
  }
  return false;
}

/** A user who adds a folder accepts the rules that its volume has then. Without them, it would send private files. */
export function beginFirstSync(index: BaseIndex): void {
  index.setMeta(FIRST_SYNC, "running");
}

/** Call after a pass. The first sync lasts until all rules have arrived. */
export function endFirstSync(index: BaseIndex, backlog: Backlog): void {
  if (!index.meta(FIRST_SYNC) || awaitsFirstFiles(backlog)) return;
  index.setMeta(FIRST_SYNC, "");
  index.commit();
}

/** Whether files are still being copied, or a directory waits for its rules. */
export function awaitsFirstFiles(backlog: Backlog): boolean {
  return backlog.retries().some(({ path, isUnfinished }) => isUnfinished || holdsRules(split(path)[1]));
}

/** Undefined for a symlink or a large file, either of which would stop the sync of its directory. */
async function incomingText(tree: TreeCalls, path: string): Promise<string | undefined> {
  const [dir, name] = split(path);
  const [loaded] = await tree.load(dir, [name]);
  if (!("entry" in loaded)) throw new NineError(loaded.errno, loaded.message);
  return loaded.entry.kind === "file" && loaded.bytes ? decodeRules(loaded.bytes) : undefined;
}
