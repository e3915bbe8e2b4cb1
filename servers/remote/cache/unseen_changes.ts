import { NineError } from "../../../9p/mod.ts";
import { evictOldest } from "../../../lib/evict_oldest.ts";
import { type Clock, isRecent, TRUST_MS } from "./leases.ts";
import { KEPT_MS } from "./stale_sessions.ts";

const PATHS_MAX = 4096;
/** A program that saves within this time of its read may have got an old modification time too, so its own check fails. */
export const SAVE_MS = 3000;
/** After a pause of this length, no command is still at work on what it has read. */
const PAUSE_MS = 10_000;

/** `replace` is a rename onto the path, `move` one away from it, and `write` an open that neither reads nor appends. */
export type Destruction = "remove" | "replace" | "truncate" | "write" | "move";

interface Missed {
  readonly notedMs: number;
  /** The mount has read an older text of this file. Otherwise it has only missed a name. */
  readonly isOutdated: boolean;
  refusedMs?: number;
  /** The change and the file that were refused last. */
  attempt?: string;
  /** The files that were read since, by what their paths add to this one. For the file itself, that is "". */
  readonly read: Set<string>;
}

/**
 * The paths whose newest contents a mount with `--allow-stale` has missed, because it was given kept answers just after a change.
 * `mv` to another disk, `gzip` and `sed -i` destroy a file once they have read it, so removing, replacing or emptying such a path fails.
 * The refusal ends a second after such a command, so that a user can repeat it, or when the mount pauses.
 */
export class UnseenChanges {
  readonly #paths = new Map<string, Missed>();
  #workedMs: number | undefined;

  constructor(readonly clock: Clock) {}

  get isEmpty(): boolean {
    return this.#paths.size === 0;
  }

  /** `mv` removes a tree only when it has copied all of it, so what was missed counts for as long as the mount is at work. */
  noteWork(): void {
    if (!isRecent(this.clock, this.#workedMs, PAUSE_MS)) this.#paths.clear();
    this.#workedMs = this.clock.nowMs();
  }

  note(names: readonly string[], isOutdated: boolean): void {
    this.noteWork();
    const missed: Missed = { notedMs: this.clock.nowMs(), isOutdated, read: new Set() };
    evictOldest(this.#paths.set(names.join("/"), missed), PATHS_MAX);
  }

  /** An editor may save a file that it has read, and git may remove it. git exits with 0 if it cannot, and leaves a wrong tree. */
  noteRead(names: readonly string[]): void {
    for (const path of pathsTo(names)) {
      const read = this.#paths.get(path)?.read;
      if (read && read.size < PATHS_MAX) read.add(names.join("/").slice(path.length));
    }
  }

  /** The mount has made this file, and so it knows of the directories above it too. */
  forget(names: readonly string[]): void {
    for (const path of pathsTo(names)) this.#paths.delete(path);
  }

  /** What was missed goes along with a rename. Returns whether `to` itself is missed. */
  move(from: readonly string[], to: readonly string[]): boolean {
    const before = from.join("/");
    const after = to.join("/");
    const own = this.#paths.get(before);
    // An editor that has loaded the new text must be able to remove its backup.
    const isOutdated = own !== undefined && own.isOutdated && own.read.size === 0;
    for (const [path, missed] of [...this.#paths]) {
      if (path === before ? !isOutdated : !path.startsWith(`${before}/`)) continue;
      this.#paths.delete(path);
      this.#paths.set(after + path.slice(before.length), missed);
    }
    return isOutdated;
  }

  /** Throws ESTALE if the mount has missed this file, or a directory above it. */
  refuse(names: readonly string[], change: Destruction): void {
    const { clock } = this;
    const attempt = `${change} ${names.join("/")}`;
    let refused: string | undefined;
    this.noteWork();
    for (const path of pathsTo(names)) {
      const missed = this.#paths.get(path);
      if (!missed || !this.#forbids(missed, names.join("/").slice(path.length), change)) continue;
      const isOver = missed.refusedMs === undefined
        ? !isRecent(clock, missed.notedMs, KEPT_MS)
        : !isRecent(clock, missed.refusedMs, TRUST_MS);
      if (isOver) {
        this.#paths.delete(path);
        continue;
      }
      // A command that goes on to another file or another way is still running. The same attempt again is a retry.
      if (missed.attempt !== attempt) missed.refusedMs = clock.nowMs();
      missed.attempt = attempt;
      refused = path;
    }
    if (refused === undefined) return;
    throw new NineError(
      "ESTALE",
      `/${refused} changed on the other node just before this mount read it: repeat the command after a second`,
    );
  }

  /**
   * Editors and `sed -i.bak` make a backup before they save. A move would leave the name empty once the save is refused, and the read
   * for a copy does not mean that the editor knows the new text.
   */
  #forbids({ notedMs, refusedMs, isOutdated, read }: Missed, below: string, change: Destruction): boolean {
    const isRead = read.size > 0;
    const mayBeSaving = isOutdated &&
      (isRecent(this.clock, notedMs, SAVE_MS) || isRecent(this.clock, refusedMs, TRUST_MS));
    switch (change) {
      case "remove":
        return !read.has(below) || mayBeSaving;
      case "replace":
        return !isRead;
      case "truncate":
        return !isRead || mayBeSaving;
      case "write":
        return mayBeSaving;
      case "move":
        return !isRead && mayBeSaving;
    }
  }
}

function pathsTo(names: readonly string[]): string[] {
  return names.map((_, at) => names.slice(0, at + 1).join("/"));
}
