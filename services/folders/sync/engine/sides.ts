import { shellWord } from "../../../../lib/text/shell_word.ts";
import { Slice } from "../../../../lib/async/turns.ts";
import {
  Errno,
  errnoOf,
  exists,
  ignoreErrnoSync,
  NineError,
  reasonOf,
  removeQuietly,
} from "../../../../os/mod.ts";
import { attempt, Disk } from "../disk/disk.ts";
import { split } from "../entry.ts";
import { indexFilesIn, isRetired, openingsFile, removeIndexFile } from "../index_files.ts";
import type { TreeCalls, TreeRoot } from "../tree/tree_side.ts";
import type { FolderSpec } from "../types.ts";
import { beginFirstSync } from "./incoming_rules.ts";
import { beginOldFileSearch } from "./old_files.ts";
import { keepPrivate } from "./keep_private.ts";
import { BaseIndex } from "../bases/base_index.ts";
import { fitToCopy, noteSigns, recognise, type Verdict } from "./recognise.ts";
import { removeSendNotes } from "../bases/send_notes.ts";
import { followRenumbering, idDifference } from "../bases/renumber.ts";
import { isRolledBack } from "../bases/rollback.ts";
import { addFlags } from "../add_flags.ts";
import { adoptTree } from "../backup/adopt_tree.ts";
import { beginContinuation } from "../backup/continuation.ts";
import { hasFiles } from "../backup/has_files.ts";
import { returningText } from "../bases/returning_files.ts";

const SLICE_MS = 10;
const COPIED_FOLDER =
  "The folder is a copy of the one that was synced, as after a move to another disk or a return to a snapshot. " +
  "Changed files that may be outdated became conflict files";
const OTHER_VOLUME = "The volume or its directory was replaced, as from a backup. " +
  "Each side got the files that it lacked. Where they differed, both versions were kept: see lux9 conflicts";

/** The folder or the path is not there. */
export class Missing extends NineError {
  /** `canRefill`: the folder is gone from its disk, and the volume could fill it again. */
  constructor(message: string, readonly canRefill = false) {
    super("ENOENT", message);
  }
}

export interface SidesOptions
  extends Pick<FolderSpec, "direction" | "folder" | "path" | "isSingle" | "thin" | "backup"> {
  /** The directory on the machine. */
  readonly root: string;
  readonly tree: TreeCalls;
  readonly signal: AbortSignal;
  /** Returns the number of the directory's watch. */
  watch(disk: Disk): number | undefined;
  onStep(): void;
}

/** Opens the two sides of a folder, and checks that they are those of its index. */
export class Sides {
  /** The user has confirmed another directory at the folder's path. */
  acceptsOther = false;
  /** Explains why files have come back or have become conflict files. */
  notice: string | undefined;
  readonly #options: SidesOptions;
  readonly #slice = new Slice(SLICE_MS);
  /** While the directory has this watch, it is the one that was recognised, whatever has become of its files. */
  #watch: number | undefined;
  #isStart = true;

  constructor(options: SidesOptions) {
    this.#options = options;
  }

  /** `needsScan`: a side may have changed without events. */
  async open(index: BaseIndex): Promise<TreeRoot & { disk: Disk; needsScan: boolean }> {
    const { root, tree, path, isSingle, direction } = this.#options;
    const isNew = index.meta("folder") === undefined;
    const treeRoot = await tree.open(isNew).catch((thrown) => {
      if (![Errno.ENOENT, Errno.ENOTDIR].some((one) => one === errnoOf(thrown))) throw thrown;
      const folder = shellWord(this.#options.folder);
      const advice = isSingle
        ? ""
        : `. If that was renamed to NEW, run lux9 folder rm ${folder} && lux9 folder add ${folder} NEW${
          addFlags(this.#options)
        }`;
      throw new Missing(
        `${reasonOf(thrown)}. The folder keeps its files, and syncs again when ${path} is back${advice}`,
      );
    });
    const { identity } = treeRoot;
    checkPosition(index, treeRoot, index.file);
    using stack = new DisposableStack();
    const isFirstMeeting = (isNew || this.acceptsOther) && !isSingle;
    const isMade = isFirstMeeting && !exists(root);
    const disk = stack.use(this.#openDisk(isNew));
    if (isFirstMeeting) await keepPrivate({ root, isMade, tree, direction });
    const mayGoOn = isNew && !isSingle && !await this.#startsAfresh();
    const earlier = mayGoOn ? inheritIndex(index, disk, treeRoot) : undefined;
    if (earlier) checkPosition(index, treeRoot, earlier.file);
    const watch = this.#options.watch(disk);
    let needsScan = watch !== this.#watch;
    if (isNew || needsScan || watch === undefined) {
      if (index.meta("folder") !== undefined && !await this.#isSame(disk, index, needsScan)) needsScan = true;
      noteSigns(disk, index);
    }
    await followRenumbering(index, tree, treeRoot);
    if (index.meta("tree") !== identity) {
      const hadFiles = index.totals().files > 0;
      // The folder was in step with this replica, so it is not old. A new directory at its path is there to be filled.
      const isSameReplica = index.meta("tree")?.startsWith(identity.replace(/\S+$/, ""));
      // Without bases, each side gets the other's files.
      index.forgetAll();
      removeSendNotes(index);
      beginFirstSync(index);
      if (await this.#diskWins(isNew)) {
        await adoptTree({ tree, index, yieldIfDue: () => this.#yieldIfDue() });
        // The index must never be ahead of the volume.
        index.setMeta("position", await tree.sync());
        beginContinuation(index);
      } else {
        if (!isSameReplica) await this.#beginOldFileSearch(index);
        if (hadFiles && !this.acceptsOther) this.notice = OTHER_VOLUME;
      }
      index.setMeta("confirmed", String(await tree.confirmed()));
      index.setMeta("tree", identity);
      needsScan = true;
    }
    index.commit();
    // A folder without an index counts as new, and would be made on the bare mount point if its disk were missing.
    if (isNew) index.syncToDisk();
    // The original of a copy may still return, as on a disk that is unplugged now.
    if (earlier?.verdict === "same" && isRetired(earlier.file)) removeIndexFile(earlier.file);
    this.#watch = watch;
    this.#isStart = false;
    this.acceptsOther = false;
    stack.move();
    return { ...treeRoot, disk, needsScan };
  }

  /** Otherwise it fits the index to the directory, or throws. */
  async #isSame(disk: Disk, index: BaseIndex, hasNewWatch: boolean): Promise<boolean> {
    const { root, folder, isSingle, tree } = this.#options;
    const verdict = recognise(disk, index, isSingle);
    // A folder without a watch comes here in every round, and the search for a rollback reads the whole index.
    const mayBeEarlier = hasNewWatch || this.#isStart;
    if (verdict === "same" && !(mayBeEarlier && isRolledBack(disk, index, this.#isStart))) return true;
    const diskWins = await this.#diskWins(false);
    if (verdict === "other" && !this.acceptsOther) {
      const effect = diskWins
        ? "continues the backup from this one as it is"
        : "fills this one from the volume, and sends its files";
      throw new Missing(
        `${root} is not the folder that was synced: is its disk mounted? Nothing is deleted. ` +
          `lux9 folder confirm ${folder} ${effect}`,
        this.#canRefill && !diskWins,
      );
    }
    if (diskWins) {
      // The bases stay, so every difference counts as a change that was made in the folder.
      index.clearFolderStamps();
      beginContinuation(index);
    } else if (this.acceptsOther) index.setMeta("tree", "");
    else {
      removeSendNotes(index);
      await this.#beginOldFileSearch(index);
      const lacking = await fitToCopy(disk, index, () => this.#yieldIfDue());
      const returning = this.#canRefill ? await returningText(tree, lacking) : undefined;
      this.notice = returning ? `${COPIED_FOLDER}. ${returning}` : COPIED_FOLDER;
    }
    return false;
  }

  /** Whether the folder stays as it is, although it is not known to be the one that the volume has recorded. An empty one is filled. */
  async #diskWins(isNew: boolean): Promise<boolean> {
    const { backup, tree, root } = this.#options;
    if (!backup) return false;
    const { isOneWay = false, isTakenOver = false } = await tree.coverage();
    return isOneWay && (isNew && isTakenOver || await hasFiles(root));
  }

  /** A backup folder records its deletions without a question. So an empty one is filled, and a takeover is compared, whatever it had. */
  async #startsAfresh(): Promise<boolean> {
    const { backup, tree, root } = this.#options;
    if (!backup) return false;
    const { isOneWay = false, isTakenOver = false } = await tree.coverage();
    return isOneWay && (isTakenOver || !await hasFiles(root));
  }

  /** A backup that no other machine may change must get all files of its folder. */
  async #beginOldFileSearch(index: BaseIndex): Promise<void> {
    const { backup, tree } = this.#options;
    if (!backup || !(await tree.coverage()).isOneWay) beginOldFileSearch(index);
  }

  #yieldIfDue(): Promise<void> | undefined {
    this.#options.signal.throwIfAborted();
    this.#options.onStep();
    return this.#slice.yieldIfDue();
  }

  get #canRefill(): boolean {
    return !this.#options.isSingle && this.#options.direction !== "send-only";
  }

  #openDisk(mayCreate: boolean): Disk {
    const { root, folder, path, isSingle, thin } = this.#options;
    try {
      if (mayCreate || this.acceptsOther) Deno.mkdirSync(root, { recursive: isSingle });
    } catch {
      // It is there already, or the open says why not.
    }
    try {
      return new Disk(root);
    } catch (thrown) {
      if (errnoOf(thrown) !== Errno.ENOENT) throw thrown;
      let advice = isSingle
        ? ""
        : `. If you moved it to NEW, run lux9 folder rm ${shellWord(folder)}${
          thin ? " --force" : ""
        } && lux9 folder add NEW ${shellWord(path)}${addFlags(this.#options)}`;
      // Removing the folder would lose its settings.
      if (this.#options.backup) {
        advice = ". If you moved it, change its path in lux9.yaml, and run lux9 apply";
      }
      if (this.#canRefill) {
        advice = `. If you deleted it, choose Refill in the web UI's Overview, or run lux9 folder confirm ${
          shellWord(folder)
        }${advice}`;
      }
      throw new Missing(
        `${root} is not there: is its disk mounted? Nothing is deleted${advice}`,
        this.#canRefill,
      );
    }
  }
}

/**
 * Voids an index if its volume was opened without operations that had been durable, as after a backup was copied over it.
 * `indexFile` is the file that the index had while the folder was paused.
 */
function checkPosition(index: BaseIndex, { opening }: TreeRoot, indexFile: string): void {
  const file = openingsFile(indexFile);
  const noted = ignoreErrnoSync(["ENOENT"], () => Deno.readTextFileSync(file)) ?? "";
  const openings = noted.matchAll(/^(\S+) (\d+)\n/gm).map(([, id, after]) => ({ id, after: Number(after) }));
  const [syncedId, syncedOperation] = (index.meta("position") ?? "").split(" ");
  if ([opening, ...openings].some(({ id, after }) => id !== syncedId && after < Number(syncedOperation))) {
    // Stored at once: the folder may be missing until the volume has passed that position again.
    index.setMeta("tree", "");
    index.setMeta("position", "");
    index.commit();
  }
  if (noted) removeQuietly(file);
}

/** Fills a new index from the one that the directory had before it was removed or moved, or else from its original's index. */
function inheritIndex(
  index: BaseIndex,
  disk: Disk,
  tree: TreeRoot,
): { file: string; verdict: Verdict } | undefined {
  const verdictOf = (earlier: BaseIndex): Verdict => {
    if (idDifference(earlier, tree) === undefined) return "other";
    const root = earlier.meta("root");
    using before = root === undefined || root === disk.root ? undefined : attempt(() => new Disk(root));
    const isLinkHere = root === disk.root && !isRetired(earlier.file);
    const isStillThere = before !== undefined &&
      Deno.realPathSync(before.root) !== Deno.realPathSync(disk.root) &&
      recognise(before, earlier) === "same";
    if (isLinkHere || isStillThere) return "other";
    const verdict = recognise(disk, earlier);
    // A folder that is only missing may be on another stick.
    return verdict === "same" || root !== undefined && isRetired(earlier.file) ? verdict : "other";
  };
  const all = indexFilesIn(split(index.file)[0]).filter((file) => file !== index.file).flatMap((file) => {
    try {
      return [{ file, verdict: BaseIndex.read(file, verdictOf) }];
    } catch {
      // Another folder's damaged index is no reason for this one to fail.
      return [];
    }
  });
  const found = all.find(({ verdict }) => verdict === "same") ??
    all.find(({ verdict }) => verdict === "copy");
  if (found) BaseIndex.read(found.file, (earlier) => index.copyFrom(earlier));
  return found;
}
