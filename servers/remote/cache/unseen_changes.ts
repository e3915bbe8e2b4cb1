import { NineError } from "../../../9p/mod.ts";
import { evictOldest } from "../../../lib/evict_oldest.ts";
import { type Clock, isRecent, TRUST_MS } from "./leases.ts";
import { KEPT_MS } from "./stale_sessions.ts";

const PATHS_MAX = 4096;

export type Destruction = "remove" | "overwrite";

/**
 * The paths whose newest contents a mount with `--allow-stale` has missed, because it was given kept answers just after a change.
 * `mv` to another disk, `gzip` and `sed -i` destroy a file once they have read it, so removing, replacing or emptying such a path fails.
 * The refusal ends a second after the last attempt, so that a user can repeat the command.
 */
export class UnseenChanges {
  readonly #paths = new Map<string, { readonly notedMs: number; refusedMs?: number; isRead?: true }>();

  constructor(readonly clock: Clock) {}

  get isEmpty(): boolean {
    return this.#paths.size === 0;
  }

  note(names: readonly string[]): void {
    evictOldest(this.#paths.set(names.join("/"), { notedMs: this.clock.nowMs() }), PATHS_MAX);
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
      if (!missed || missed.isRead && change === "overwrite") continue;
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
}

function pathsTo(names: readonly string[]): string[] {
  return names.map((_, at) => names.slice(0, at + 1).join("/"));
}
