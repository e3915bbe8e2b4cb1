import { evictOldest } from "../../../../lib/evict_oldest.ts";
import { Errno, errnoOf, ignoreErrnoSync, NineError } from "../../../../os/mod.ts";
import { RENAME_EXCHANGE, RENAME_NOREPLACE } from "../../../../os/libc/mod.ts";
import { type Author, conflictName } from "../../../../state/entries/mod.ts";
import { COMPANION_BYTES_MAX } from "../../../../state/store/sqlite_files.ts";
import { blockCount, changedMeanwhile, childOf, hashOf, split } from "../entry.ts";
import type { Entry } from "../types.ts";
import { attempt, Disk, GONE } from "./disk.ts";
import { type LocalFile, openForWriting } from "./local_file.ts";

/** The temporary names of all folders, on both sides. They are never copied. */
const TEMPORARY = /^\.lux9-(part-[0-9a-f]{24}|[0-9a-f]{8}(-journal|-wal|-shm)?|(new|old)-[\w-]{16}.*)$/s;
/** Removed files that are still open, on NFS and FUSE. */
const HIDDEN = /^\.(nfs[0-9a-f]{24}|fuse_hidden[0-9a-f]{16})$/;
const PARTIAL = "-partial-";
const PRINT_LENGTH = 8;
/** A removed file is watched for this long, and at most so many of them. */
const GRACE_MS = 1000;
const WATCHED_MAX = 256;
const ASIDES_MAX = 10_000;

export function isTemporary(name: string): boolean {
  return name.startsWith(".") && (TEMPORARY.test(name) || HIDDEN.test(name));
}

interface Removed {
  readonly file: LocalFile;
  readonly path: string;
  readonly print: string;
  readonly untilMs: number;
}

/**
 * Replaces and removes the user's files without losing a write, whenever it comes:
 *
 * 1. Before: the file must be unchanged, and open for writing nowhere.
 * 2. The file is then swapped out, not overwritten, and checked again. If it has changed, it becomes a conflict file.
 * 3. Its temporary name says what it should look like, so that the check can be made after a crash too.
 * 4. It stays open for a second after its removal, for a program whose open(2) had begun before the swap.
 */
export class Replacer {
  /** This copy of the volume, for conflict names. */
  author = "" as Author;
  /** The unfinished files at a `partialPath`. */
  readonly partials = new Set<string>();
  /** By the original path: the newest conflict names that were made here. */
  readonly asides = new Map<string, string>();
  readonly #tag: string;
  readonly #root: string;
  readonly #staged = new Set<string>();
  /** The ids of files that have a further link only for history. */
  readonly #linkedForHistory = new Set<string>();
  #removed: Removed[] = [];
  #timer: ReturnType<typeof setTimeout> | undefined;

  /** `name` tells this folder's temporary files from those of another one in the same directory. */
  constructor(name: string, root: string) {
    this.#tag = hashOf(name).slice(0, 8);
    this.#root = root;
  }

  /** A temporary path beside `path`, for new contents. */
  stage(path: string): string {
    const staged = childOf(split(path)[0], `.lux9-new-${this.#tag}${random()}`);
    this.#staged.add(staged);
    return staged;
  }

  /**
   * The temporary path for a long transfer into a thin folder, whose volume stores nothing to resume from. It is the same
   * for every attempt, and the file outlasts a failure or a restart.
   */
  partialPath(path: string): string {
    const [dir, name] = split(path);
    return childOf(dir, `.lux9-new-${this.#tag}${PARTIAL}${hashOf(name)}`);
  }

  discard(disk: Disk, staged: string): void {
    // `recover` removes a file that stays.
    if (this.#staged.delete(staged)) attempt(() => disk.remove(staged));
  }

  /** Moves a staged file to its path, which must have the file `old`, or none. `entry` is the staged file's. */
  place(disk: Disk, staged: string, entry: Entry, path: string, old: Entry | undefined): void {
    if (old === undefined) move(disk, staged, path);
    else {
      this.#checkIdle(disk, path, old);
      const aside = this.#asideOf(path, old, entry);
      disk.rename(staged, aside, 0);
      try {
        swap(disk, aside, path, this.#asideOf(path, old, entry));
        // A program that has just opened a database would write its journal beside the new one.
        // A file that cannot be checked counts as open.
        if (old.kind === "file" && (attempt(() => disk.isOpenForWriting(aside)) ?? true)) {
          swap(disk, aside, path, this.#asideOf(path, old, entry));
          throw openForWriting();
        }
      } catch (thrown) {
        // The first error is the one to report, and `recover` tries this again.
        attempt(() => this.#settle(disk, aside, path));
        throw thrown;
      }
      this.#settle(disk, aside, path);
    }
    this.#staged.delete(staged);
  }

  remove(disk: Disk, path: string, old: Entry): void {
    this.#checkIdle(disk, path, old);
    const aside = this.#asideOf(path, old, old);
    try {
      disk.rename(path, aside, 0);
    } catch (thrown) {
      if (errnoOf(thrown) !== Errno.ENOSPC) throw thrown;
      // A full disk may have no room for the longer name.
      if (!this.#unlink(disk, path, path, [printOf(old)])) throw changedMeanwhile(path);
      return;
    }
    this.#settle(disk, aside, path);
  }

  /** Call before replacing or removing a file whose old version a thin folder keeps by a hard link. */
  noteLinkForHistory({ id }: Entry): void {
    this.#linkedForHistory.add(id);
  }

  /** Renames a file or directory to a conflict name, and returns the new path. Programs that have it open go on writing to it. */
  setAside(disk: Disk, path: string, of = path): string {
    const to = this.conflictPath(of);
    move(disk, path, to);
    return to;
  }

  conflictPath(path: string): string {
    const [dir, name] = split(path);
    const aside = childOf(dir, conflictName(name, this.author, random(), COMPANION_BYTES_MAX));
    evictOldest(this.asides.set(path, aside), ASIDES_MAX);
    return aside;
  }

  /** Finishes what an interrupted run left under a temporary name. */
  recover(disk: Disk, path: string): void {
    const [dir, name] = split(path);
    if (name.startsWith(`.lux9-new-${this.#tag}${PARTIAL}`)) {
      this.partials.add(path);
      return;
    }
    if (name.startsWith(`.lux9-new-${this.#tag}`) && !this.#staged.has(path)) disk.remove(path);
    if (name.startsWith(`.lux9-old-${this.#tag}`)) {
      this.#settle(disk, path, childOf(dir, parseAside(name).name));
    }
  }

  /** Removes the partial files of all paths except those that are still being tried. */
  dropPartials(disk: Disk, retried: () => readonly string[]): void {
    if (this.partials.size === 0) return;
    for (
      const partial of this.partials.difference(new Set(retried().map((path) => this.partialPath(path))))
    ) {
      this.partials.delete(partial);
      // The next scan finds a file that stays.
      attempt(() => disk.remove(partial));
    }
  }

  #checkIdle(disk: Disk, path: string, old: Entry): void {
    if (old.kind === "file" && disk.isOpenForWriting(path)) throw openForWriting();
    const now = disk.stat(path);
    if (now?.id !== old.id || now.mode !== old.mode || printOf(now) !== printOf(old)) {
      throw changedMeanwhile(path);
    }
    // Only the ctime shows an edit that keeps the size and the mtime. But Lux9's own work on other links sets it too.
    const hasOneName = old.nlink === 1 && now.nlink === 1;
    if (hasOneName && now.stamp !== old.stamp) throw changedMeanwhile(path);
  }

  /** `.lux9-old-TAG RANDOM PRINT PRINT NAME`, without the spaces. */
  #asideOf(path: string, old: Entry, staged: Entry): string {
    const [dir, name] = split(path);
    const short = [...name].slice(0, 48).join("");
    return childOf(dir, `.lux9-old-${this.#tag}${random()}${printOf(old)}${printOf(staged)}${short}`);
  }

  /** Removes a file that was swapped out, unless a program has changed it. */
  #settle(disk: Disk, aside: string, path: string): void {
    if (!this.#unlink(disk, aside, path, parseAside(split(aside)[1]).prints)) {
      this.setAside(disk, aside, path);
    }
  }

  /** Removes the file `at`, which had the name `path`. False if it is open for writing, or has none of these prints. */
  #unlink(disk: Disk, at: string, path: string, prints: readonly string[]): boolean {
    const entry = disk.stat(at);
    if (entry === undefined) return true;
    using stack = new DisposableStack();
    const file = entry.kind === "file"
      ? stack.use(ignoreErrnoSync([...GONE, "EACCES"], () => disk.open(at)))
      : undefined;
    // In this order: a writer that closes between the two steps has changed the time.
    if (file?.isOpenForWriting() || entry.kind === "directory") return false;
    // NFS and FUSE keep an open file under a hidden name, and its directory could not be removed.
    const watched = disk.isShared ? undefined : file;
    using _lease = watched?.keepWritersOut();
    const before = file?.stat() ?? entry;
    if (!prints.includes(printOf(before))) return false;
    if (!watched) stack.dispose();
    disk.remove(at);
    if (watched) {
      // On FAT and exFAT the removal itself sets the time.
      this.#watch(watched, path, printOf({ ...before, mtime: watched.stat().mtime }));
      stack.move();
    }
    return true;
  }

  #watch(file: LocalFile, path: string, print: string): void {
    this.#removed.push({ file, path, print, untilMs: performance.now() + GRACE_MS });
    if (this.#removed.length > WATCHED_MAX) {
      const oldest = this.#removed.shift()!;
      if (!this.#finish(oldest, false)) this.#removed.push(oldest);
    }
    this.#timer ??= setTimeout(() => this.#review(), GRACE_MS);
  }

  #review(): void {
    const now = performance.now();
    this.#removed = this.#removed.filter((one) => one.untilMs > now || !this.#finish(one, false));
    this.#timer = this.#removed.length > 0 ? setTimeout(() => this.#review(), GRACE_MS / 2) : undefined;
  }

  /** Closes a removed file, after copying it to a conflict file if it was written to. False if that has to wait. */
  #finish({ file, path, print }: Removed, isLast: boolean): boolean {
    const isDone = attempt(() => {
      const isOpen = file.isOpenForWriting();
      const entry = file.stat();
      // Writes by another name are not lost.
      if (entry.nlink > Number(this.#linkedForHistory.has(entry.id))) return true;
      if (isOpen && !isLast) return false;
      if (printOf(entry) !== print) this.#rescue(file, entry, path);
      return true;
    });
    if (isDone || isLast) {
      this.#linkedForHistory.delete(file.entry.id);
      file[Symbol.dispose]();
    }
    return isDone === true;
  }

  #rescue(file: LocalFile, { size, mode, mtime }: Entry, path: string): void {
    using disk = new Disk(this.#root);
    const [dir, name] = split(path);
    const beside = attempt(() => disk.directory(dir)) === undefined ? name : path;
    const staged = this.stage(beside);
    try {
      using copy = disk.create(staged);
      for (let block = 0; block < blockCount(size); block++) {
        copy.writeBlock(block, file.readBlock(block, size));
      }
      copy.setAttributes({ mode, mtime });
      this.setAside(disk, staged, beside);
    } finally {
      this.discard(disk, staged);
    }
  }

  close(): void {
    clearTimeout(this.#timer);
    for (const one of this.#removed.splice(0)) this.#finish(one, true);
  }
}

/** Renames to a free name. */
export function move(disk: Disk, from: string, to: string): void {
  try {
    disk.rename(from, to, RENAME_NOREPLACE);
  } catch (thrown) {
    if (errnoOf(thrown) !== Errno.EINVAL) throw thrown;
    // The file system, such as NFS, takes no flags. A link also refuses a name that is taken.
    if (attempt(() => (disk.link(from, to), true))) return disk.remove(from);
    if (disk.stat(to)) throw new NineError("EEXIST", `${to} is in the way`);
    disk.rename(from, to, 0);
  }
}

/** Where the file system cannot exchange two names, the path is missing for a moment. */
function swap(disk: Disk, aside: string, path: string, spare: string): void {
  try {
    disk.rename(aside, path, RENAME_EXCHANGE);
  } catch (thrown) {
    if (errnoOf(thrown) !== Errno.EINVAL) throw thrown;
    disk.rename(aside, spare, 0);
    try {
      disk.rename(path, aside, 0);
      move(disk, spare, path);
    } catch (thrown) {
      attempt(() => move(disk, aside, path));
      attempt(() => disk.remove(spare));
      throw thrown;
    }
  }
}

/** The part of a stamp that survives a rename and a restart. */
function printOf({ size, mtime }: Entry): string {
  return hashOf(`${size} ${mtime}`).slice(0, PRINT_LENGTH);
}

function parseAside(aside: string): { prints: string[]; name: string } {
  const rest = aside.slice(".lux9-old-".length + 16);
  return {
    prints: [rest.slice(0, PRINT_LENGTH), rest.slice(PRINT_LENGTH, 2 * PRINT_LENGTH)],
    name: rest.slice(2 * PRINT_LENGTH) || "file",
  };
}

function random(): string {
  return crypto.randomUUID().slice(0, 8);
}
