import type { Remote } from "../../../../lib/supervisor/mod.ts";
import { Errno, errnoOf, reasonOf } from "../../../../os/mod.ts";
import { decodeDescriptor } from "../../../../state/chunks/mod.ts";
import type { MismatchNotes } from "../../../../state/external/mod.ts";
import type { ChunkSource } from "../../../../state/ingest/mod.ts";
import {
  hasDatabaseSize,
  HEAD_BYTES,
  journalModeOf,
  splitCompanion,
} from "../../../../state/store/sqlite_files.ts";
import { isInGit, isKept, STORED_BYTES_MAX, type ThinFile } from "../../../../state/store/thin_rows.ts";
import type { SyncedFile } from "../../../../state/volume/mod.ts";
import type { Base, BaseIndex } from "../bases/base_index.ts";
import { isStampProof } from "../bases/content_checks.ts";
import { suspect } from "../bases/damage.ts";
import { ctimeOf } from "../disk/local_file.ts";
import { attempt, type Disk } from "../disk/disk.ts";
import type { Replacer } from "../disk/replacer.ts";
import { parseTime } from "../entry.ts";
import type { Backlog } from "../pending/backlog.ts";
import type { ThinSide } from "../tree/thin_side.ts";
import type { TreeCalls } from "../tree/tree_side.ts";
import type { Entry } from "../types.ts";

/** Ordinary folders do not need its modules. */
const loadExternal = (): Promise<typeof import("../../../../state/external/mod.ts")> =>
  import(import.meta.resolve("../../../../state/external/mod.ts"));

const BATCH_FILES = 256;
const STEP_MS = 1000;

export interface ThinFolderOptions {
  /** False for a folder that was thin, and is to become ordinary. */
  readonly staysThin: boolean;
  readonly volume: Remote<ThinSide>;
  readonly tree: TreeCalls;
  readonly backlog: Backlog;
  readonly replacer: Replacer;
  readonly signal: AbortSignal;
  onStep(): void;
}

/** The folder as one round has opened it. */
interface Opened {
  readonly disk: Disk;
  readonly index: BaseIndex;
}

/**
 * Tells the volume which large files a thin folder has, so that the volume needs no copy of them. It looks only at the
 * paths whose bases have changed, and at all paths during a full scan. A lost message thus does no lasting harm.
 */
export class ThinFolder {
  /** Why the volume's knowledge is out of date, or why the folder cannot become ordinary. */
  lastError: string | undefined;
  /** How to make room for the changes that wait for it. */
  advice: string | undefined;
  readonly #options: ThinFolderOptions;
  /** The volume's number for the folder. Undefined for an ordinary folder. */
  #root: number | undefined;
  /** The opening of the volume, and the directory in it, for which `#root` is known. */
  #attachedTo: string | undefined;
  #mismatches: MismatchNotes | undefined;
  /** The paths at or below which files may be new to the volume, and those at which files may be gone. */
  readonly #toRefer = new Set<string>();
  readonly #toCheck = new Set<string>();
  /** The files that the volume reads from, although they are no longer synced. */
  readonly #ignored = new Set<string>();
  /** The paths that differ from their bases, and whose changes are held back. */
  #heldBack = new Set<string>();

  constructor(options: ThinFolderOptions) {
    this.#options = options;
  }

  /** Whether the volume reads from this folder. */
  get isOn(): boolean {
    return this.#root !== undefined;
  }

  /** Call when a base at or below this path has changed. */
  changed(path: string): void {
    if (!this.isOn) return;
    this.#toRefer.add(path);
    this.#toCheck.add(path);
  }

  /** Call when a path is to be looked at, or with "" the whole folder. An ignored file has no base that could change. */
  marked(path: string): void {
    for (const one of path === "" ? this.#ignored : [path]) {
      if (this.#ignored.delete(one)) this.#toCheck.add(one);
    }
  }

  /** Call before each round. A folder that has just become thin frees the volume's copy here, so that the round has room. */
  async begin(opened: Opened, volumeName: string, isVolumeThin: boolean): Promise<void> {
    const { staysThin, volume, signal } = this.#options;
    if (this.#attachedTo === volumeName) return;
    this.#root = staysThin || isVolumeThin ? await this.#working(volume.attach(signal)) : undefined;
    this.#attachedTo = volumeName;
    if (!this.isOn) return;
    const place = await this.#options.tree.placeInVolume();
    const { MismatchNotes } = await loadExternal();
    this.#mismatches = place && new MismatchNotes(place.volumeFolder, this.#root!);
    await volume.setPresent(true);
    this.changed("");
    await this.refer(opened);
    await this.#working(volume.compact());
  }

  /** Whether `takeSuspects` has work to do. */
  get hasSuspects(): boolean {
    return this.isOn && this.#mismatches?.isEmpty === false;
  }

  /** Call before a round's first pass. Returns the files in which a reader has found other contents than their stamps promise. */
  takeSuspects({ disk, index }: Opened): string[] {
    if (!this.hasSuspects) return [];
    const paths: string[] = [];
    for (const { path, content, ctime } of this.#mismatches!.take()) {
      const base = index.get(path);
      // Most mismatches come from edits that the folder had not sent yet.
      if (base?.content !== content || ctimeOf(base.folder) !== ctime) continue;
      if (isStampProof(disk, base.folder) && suspect(index, path)) paths.push(path);
    }
    index.commit();
    return paths;
  }

  /** Call when a round has failed, as for a missing disk. */
  async interrupted(): Promise<void> {
    this.#attachedTo = undefined;
    // The call fails only if the folder has been stopped, which has the same effect.
    if (this.isOn) await this.#options.volume.setPresent(false).catch(() => {});
  }

  /** Call after each round. */
  async finish(opened: Opened): Promise<void> {
    const { staysThin, volume, backlog, signal } = this.#options;
    if (!this.isOn) return;
    const heldBack = new Set([...backlog.deletions("tree").keys(), ...backlog.pathsOf("unsynced")]);
    for (const path of heldBack.symmetricDifference(this.#heldBack)) this.changed(path);
    this.#heldBack = heldBack;
    this.lastError = undefined;
    const isFull = backlog.hasFailure("folder-full");
    this.advice = isFull && staysThin ? await volume.lacksRoom(this.#root!) : undefined;
    // In this order, so that the chunks of a renamed or edited file are never without a source.
    await this.refer(opened);
    await this.#unlessFull(async () => {
      await this.#forgetGone(opened);
      await this.#working(volume.compact());
      if (staysThin) return;
      await this.#working(volume.detach(this.#root, signal));
      this.#root = undefined;
    });
  }

  /** Names the new files to the volume. They must be durable, and have their bases. */
  async refer(opened: Opened): Promise<void> {
    if (!this.isOn || this.#toRefer.size === 0) return;
    const changed = [...this.#toRefer];
    const paths = [
      ...new Set(changed.flatMap((path) => opened.index.filesLargerThan(STORED_BYTES_MAX, path))),
    ];
    await this.#unlessFull(async () => {
      for (let at = 0; at < paths.length; at += BATCH_FILES) {
        await this.#referTo(opened, paths.slice(at, at + BATCH_FILES));
      }
      for (const path of changed) this.#toRefer.delete(path);
    });
  }

  /** Defined if the volume is to read this file from the folder, so that only the ids of its chunks are sent. */
  sourceOf(disk: Disk, path: string, entry: Entry): ChunkSource | undefined {
    if (!this.isOn || !this.#options.staysThin || isStoredTwice(disk, path, entry)) return undefined;
    // An attempt that fails leaves a row behind.
    this.#toCheck.add(path);
    return { root: this.#root!, path, stamp: stampOf(entry) };
  }

  /** Call before a file is removed, or replaced by one with the contents `successor`. Throws ENOSPC if that has to wait. */
  async keep(opened: Opened, path: string, entry: Entry, successor?: string): Promise<void> {
    const { volume, replacer, signal } = this.#options;
    if (!this.isOn || entry.kind !== "file" || entry.size <= STORED_BYTES_MAX) return;
    // The volume may still know the file by an earlier name.
    await this.#referTo(opened, [path]);
    this.changed(path);
    const next = successor === undefined ? undefined : Uint8Array.fromBase64(successor);
    const { isLinked } = await this.#working(volume.keep(this.#root!, path, next, signal));
    if (isLinked) replacer.noteLinkForHistory(entry);
  }

  /** An old version on this machine that had the contents of the tree's file. */
  async keptCopyOf(inTree: Entry): Promise<{ file: string; content: string } | undefined> {
    const { tree, volume } = this.#options;
    const content = this.isOn && inTree.size > STORED_BYTES_MAX && await tree.contentOf(inTree);
    if (!content) return undefined;
    const [file] = await volume.keptWith(content);
    return file === undefined ? undefined : { file, content: content.toBase64() };
  }

  /** Whether the volume reads from the file at this path. */
  async hasRows(path: string): Promise<boolean> {
    return this.isOn && (await this.#options.volume.filesAt(this.#root!, [path])).files.length > 0;
  }

  /**
   * Whether the volume's current version of a file is one that this folder had at `path`. If `mtime` is given, a version
   * with a later modification time does not count.
   */
  async hasSent(path: string, inTree: Entry, mtime?: string): Promise<boolean> {
    const { tree, volume } = this.#options;
    if (!this.isOn || inTree.size <= STORED_BYTES_MAX) return false;
    const content = (await tree.contentOf(inTree))?.toHex();
    return (await volume.filesAt(this.#root!, [path])).files.some((file) =>
      file.content.toHex() === content &&
      (mtime === undefined || parseTime(file.stamp.split(" ")[1]).sec <= parseTime(mtime).sec)
    );
  }

  async #referTo({ disk, index }: Opened, paths: readonly string[]): Promise<void> {
    const { staysThin, volume, signal } = this.#options;
    const files: SyncedFile[] = [];
    for (const path of paths) {
      const base = index.get(path);
      const entry = attempt(() => disk.find(path));
      if (!base || entry?.kind !== "file" || stampOf(entry) !== stampOfBase(base)) continue;
      const content = base.content ?? await this.#nameContent(index, path, base);
      if (content === undefined) continue;
      files.push({
        root: this.#root!,
        path,
        stamp: stampOf(entry),
        content: Uint8Array.fromBase64(content),
        isStoredTwice: isStoredTwice(disk, path, entry),
        mayFreeCopy: staysThin,
      });
    }
    if (files.length > 0) await this.#working(volume.refer(files, signal));
  }

  /** A base has no content yet if both sides had the file from the start. Undefined if the tree's file has changed since. */
  async #nameContent(index: BaseIndex, path: string, base: Base): Promise<string | undefined> {
    // A volume that is stuck, as on a full disk, cannot name the contents. The next scan asks again.
    const content = (await this.#options.tree.contentOf(base.tree).catch(() => undefined))?.toBase64();
    if (content === undefined) return undefined;
    const wasCommitted = !index.hasChanges;
    index.set(path, { ...base, content });
    if (wasCommitted) index.commit();
    return content;
  }

  async #forgetGone(opened: Opened): Promise<void> {
    const { volume, signal } = this.#options;
    const root = this.#root!;
    const paths = [...this.#toCheck];
    const undecided: string[] = [];
    const check = async (files: readonly ThinFile[]) => {
      const { gone = [], unknown = [] } = Object.groupBy(files, (file) => this.#stateOf(opened, file));
      undecided.push(...unknown.map(({ path }) => path));
      if (gone.length === 0) return;
      for (const path of await this.#working(volume.forget(gone, signal))) {
        await this.#dropConflict(opened, path);
      }
    };
    opened.disk.release();
    for (let at = 0; at < paths.length; at += BATCH_FILES) {
      const { files, directories } = await volume.filesAt(root, paths.slice(at, at + BATCH_FILES));
      await check(files);
      for (const dir of directories) {
        let page: ThinFile[] = [];
        while ((page = await volume.filesBelow(root, dir, BATCH_FILES, page.at(-1))).length > 0) {
          await check(page);
        }
      }
    }
    for (const path of paths) this.#toCheck.delete(path);
    for (const path of undecided) this.#toCheck.add(path);
  }

  /**
   * The user has overwritten or deleted a version of their own, before the folder learned that it lost a conflict. Nobody
   * has its contents, so its conflict file would keep all folders and backups incomplete.
   */
  async #dropConflict({ index }: Opened, path: string): Promise<void> {
    if (index.get(path)) return;
    const { tree } = this.#options;
    const lacking = await tree.loadLacking(path).catch(() => undefined);
    // If this fails, the folder reports the file as unreadable.
    if (lacking) await tree.apply([{ op: "remove", path, expected: lacking.entry.stamp }]);
  }

  #stateOf({ disk, index }: Opened, file: ThinFile): "there" | "gone" | "unknown" {
    const found = attempt(() => ({ entry: disk.find(file.path) }));
    if (found === undefined) return "unknown";
    if (found.entry?.kind !== "file") return "gone";
    if (isKept(file)) return "there";
    const base = index.get(file.path);
    if (base === undefined) this.#ignored.add(file.path);
    const isOtherVersion = base?.content !== undefined && stampOfBase(base) === file.stamp &&
      base.content !== file.content.toBase64();
    const hasStamp = stampOf(found.entry) === file.stamp;
    if (hasStamp && !isOtherVersion) return "there";
    // Until the edit has been read, the file may still have most of its chunks.
    const { size } = decodeDescriptor(file.content);
    const isWhole = file.stamp.startsWith(`${size} `);
    // A log still has all bytes of the volume's version, which is the only one until the next has been read.
    const isLatest = base?.content === file.content.toBase64() && !this.#heldBack.has(file.path);
    if (isWhole && isLatest && found.entry.size > size) return "unknown";
    return (isWhole || hasStamp) && this.#options.backlog.isRetried(file.path) ? "unknown" : "gone";
  }

  /** A full disk must not stop the passes, which may be about to delete files. */
  async #unlessFull(work: () => Promise<void>): Promise<void> {
    try {
      await work();
    } catch (thrown) {
      if (errnoOf(thrown) !== Errno.ENOSPC) throw thrown;
      this.lastError = reasonOf(thrown);
    }
  }

  /** The volume may work for hours, and commands give up on a folder that shows no progress. */
  async #working<T>(work: Promise<T>): Promise<T> {
    using _steps = setInterval(this.#options.onStep, STEP_MS);
    this.#options.onStep();
    return await work;
  }
}

/** Programs write databases in place all the time, so no version would last until a peer has it. */
function isStoredTwice(disk: Disk, path: string, { size }: Entry): boolean {
  const isDatabase = (file: string) =>
    attempt(() => journalModeOf(disk.head(file, HEAD_BYTES))) !== undefined;
  const { database, suffix } = splitCompanion(path);
  return size <= STORED_BYTES_MAX || isInGit(path) ||
    (suffix !== "" || hasDatabaseSize(size)) && isDatabase(database);
}

/** Unlike an entry's own stamp, this survives a rename and a move to another disk. */
function stampOf({ size, mtime }: Pick<Entry, "size" | "mtime">): string {
  return `${size} ${mtime}`;
}

function stampOfBase({ size, folder: { mtime } }: Base): string {
  return stampOf({ size, mtime });
}
