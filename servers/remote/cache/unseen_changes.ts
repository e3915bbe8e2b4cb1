import { NineError } from "../../../9p/mod.ts";
import { evictOldest } from "../../../lib/evict_oldest.ts";
import { type Clock, isRecent, TRUST_MS } from "./leases.ts";
import { KEPT_MS } from "./stale_sessions.ts";

const PATHS_MAX = 4096;
/** A program that saves within this time of its read may have got an old modification time too, so its own check fails. */
export const SAVE_MS = 3000;

/** `replace` is a rename onto the path, `move` one away from it, and `write` an open that neither reads nor appends. */
export type Destruction = "remove" | "replace" | "truncate" | "write" | "move";

interface Missed {
  readonly notedMs: number;
  /** The mount has read an older text of this file. Otherwise it has only missed a name. */
  readonly isOutdated: boolean;
  refusedMs?: number;
  isRead?: true;
}

/**
 * The paths whose newest contents a mount with `--allow-stale` has missed, because it was given kept answers just after a change.
 * `mv` to another disk, `gzip` and `sed -i` destroy a file once they have read it, so removing, replacing or emptying such a path fails.
 * The refusal ends a second after the last attempt, so that a user can repeat the command.
 */
export class UnseenChanges {
  readonly #paths = new Map<string, Missed>();

  constructor(readonly clock: Clock) {}

  get isEmpty(): boolean {
    return this.#paths.size === 0;
  }

  note(names: readonly string[], isOutdated: boolean): void {
    evictOldest(this.#paths.set(names.join("/"), { notedMs: this.clock.nowMs(), isOutdated }), PATHS_MAX);
  }

  /** An editor may save a file that it has read. A removal is still refused, since the reader need not be the program that removes it. */
  noteRead(names: readonly string[]): void {
    for (const path of pathsTo(names)) {
      const missed = this.#paths.get(path);
      if (missed) missed.isRead = true;
    }
  }

  /** The mount has made this file, and so it knows of the directories above it too. */
  forget(names: readonly string[]): void {
    for (const path of pathsTo(names)) this.#paths.delete(path);
  }

  /** Throws ESTALE if the mount has missed this file, or a directory above it. */
  refuse(names: readonly string[], change: Destruction): void {
    const { clock } = this;
    let refused: string | undefined;
    for (const path of pathsTo(names)) {
      const missed = this.#paths.get(path);
      if (!missed || !this.#forbids(missed, change)) continue;
      const isOver = missed.refusedMs === undefined
        ? !isRecent(clock, missed.notedMs, KEPT_MS)
        : !isRecent(clock, missed.refusedMs, TRUST_MS);
      if (isOver) {
        this.#paths.delete(path);
        continue;
      }
      missed.refusedMs = clock.nowMs();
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
  #forbids({ notedMs, refusedMs, isOutdated, isRead }: Missed, change: Destruction): boolean {
    const mayBeSaving = isOutdated &&
      (isRecent(this.clock, notedMs, SAVE_MS) || isRecent(this.clock, refusedMs, TRUST_MS));
    switch (change) {
      case "remove":
        return true;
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
