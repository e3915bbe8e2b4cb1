import { NineError, withoutStack } from "../../../../os/mod.ts";
import { BLOCK_BYTES, CACHE_FULL, SMALL_PATCH_BLOCKS } from "../entry.ts";
import type { TreeFiles } from "./tree_files.ts";
import type { TreeChange } from "./tree_writer.ts";
import { SMALL_FILE_BYTES } from "../../../../servers/volume/absent_contents.ts";
import { onAbort } from "../../../../lib/async/or_aborted.ts";
import type { FolderProgress, FolderStatus } from "../types.ts";
import { within } from "../../../../lib/async/pause.ts";

const LOOK_MS = 250;
/** How long a pass waits for an eviction, before it leaves its larger files to long jobs. */
const EVICTION_MS = 1000;
/** Other writers take room too, so a pass asks again after this much. */
const ALLOWANCE_BYTES_MAX = 128 << 20;
const WAITING = "It waits for room in the volume's cache";

interface Wait {
  readonly isSmallEdit?: boolean;
  /** The file of a long job. Such a job holds up no pass, and would lose its progress by giving up. */
  readonly longPath?: string;
}

/** Makes a folder wait for a bounded volume before each change. Within one, others would see half a file meanwhile. */
export class CacheRoom {
  readonly #stopping = new AbortController();
  readonly signal = this.#stopping.signal;
  readonly #waits = new Set<{ readonly longPath?: string; trouble(): string | undefined }>();

  constructor(readonly files: TreeFiles) {}

  /** Adds the waits to the engine's report, since the engine does not know why a call takes long. */
  amendStatus(status: FolderStatus): FolderStatus {
    const { blocked } = this;
    const { count, first } = status.problems;
    if (!blocked || first.some(({ path }) => path === blocked.path)) return this.#amend(status);
    return { ...this.#amend(status), problems: { count: count + 1, first: [blocked, ...first] } };
  }

  amendProgress(progress: FolderProgress): FolderProgress {
    return { ...this.#amend(progress), copiedMs: this.blocked ? progress.lookedMs : progress.copiedMs };
  }

  #amend<T extends Pick<FolderStatus, "state" | "reason" | "failures">>(own: T): T {
    const { blocked } = this;
    if (blocked && (own.state === "syncing" || own.state === "incomplete")) {
      return {
        ...own,
        state: "incomplete",
        reason: `${blocked.path}: ${blocked.reason}`,
        failures: own.failures + 1,
      };
    }
    return own.state === "syncing" && this.#waits.size > 0 ? { ...own, reason: WAITING } : own;
  }

  /** The large file that waits in the middle of its copy while nothing can be evicted. */
  get blocked(): { path: string; reason: string } | undefined {
    for (const { longPath, trouble } of this.#waits) {
      if (longPath !== undefined && trouble()) return { path: longPath, reason: `${WAITING}. ${trouble()}` };
    }
    return undefined;
  }

  /** One spool is filled while another is appended. */
  get spoolBytesMax(): number {
    return Math.max(BLOCK_BYTES, Math.floor(this.files.volume.cache.marginBytes / 2));
  }

  /** How much a pass can send without waiting for an upload. It gives the cache a moment to free the wanted bytes. */
  async allowance(wantedBytes: number): Promise<number> {
    const { cache } = this.files.volume;
    // While nothing can be evicted, a change that has no room fails at once.
    if (cache.roomBytes === Infinity || cache.troubles.eviction) return Infinity;
    {
      using _reserved = cache.reserve(wantedBytes);
      const room = cache.roomToWrite(this);
      if (room) await within(EVICTION_MS, room);
    }
    return Math.min(cache.roomBytes, ALLOWANCE_BYTES_MAX);
  }

  /** Throws CACHE_FULL if no room is to be expected, so that the pass goes on with other changes. */
  wait(wait: Wait = {}): Promise<void> | undefined {
    return this.files.volume.cache.isFull ? this.#waitFor(wait) : undefined;
  }

  async #waitFor({ isSmallEdit, longPath }: Wait): Promise<void> {
    const { cache } = this.files.volume;
    const waiting = { longPath, trouble: () => cache.troubles.eviction };
    const over = new AbortController();
    using _stopping = onAbort(this.signal, () => over.abort(this.signal.reason));
    const giveUpIfHopeless = () => {
      if (longPath === undefined && waiting.trouble()) {
        over.abort(withoutStack(CACHE_FULL, `${WAITING}. ${waiting.trouble()}`));
      }
    };
    using _looking = setInterval(giveUpIfHopeless, LOOK_MS);
    this.#waits.add(waiting);
    try {
      for (let room; (room = cache.roomToWrite(over, isSmallEdit));) {
        giveUpIfHopeless();
        await room;
      }
    } finally {
      this.#waits.delete(waiting);
    }
  }

  /** Waits for the room that a change needs, and for the absent contents around a patch. */
  prepare(change: TreeChange): Promise<void> | undefined {
    if (change.op === "put" && "bytes" in change.source) {
      // Such a source has at most one block. New files of that size, such as photos, would use up the room for edits.
      return this.wait({
        isSmallEdit: change.expected !== undefined || change.source.bytes.length <= SMALL_FILE_BYTES,
      });
    }
    if (change.op !== "patch") return undefined;
    return this.files.at(change.path, async (node, { size }) => {
      await this.wait({ isSmallEdit: change.blocks.size <= SMALL_PATCH_BLOCKS });
      const starts = [...change.blocks.keys().map((block) => block * BLOCK_BYTES)];
      for (const start of change.size === size ? starts : [...starts, change.size]) {
        await this.files.volume.fetchAround(node, [start, start + BLOCK_BYTES], this.signal);
      }
    });
  }

  /** Ends all waits, also later ones. */
  interrupt(): void {
    this.#stopping.abort(new NineError("EINTR", "The folder has stopped"));
  }
}
