import { NineError } from "../../../../os/mod.ts";
import { BLOCK_BYTES } from "../entry.ts";
import type { FolderStatus } from "../types.ts";
import type { TreeFiles } from "./tree_files.ts";
import type { TreeChange } from "./tree_writer.ts";

/** Makes a folder wait for a bounded volume before each change. Within one, others would see half a file meanwhile. */
export class CacheRoom {
  readonly #stopping = new AbortController();
  readonly signal = this.#stopping.signal;
  readonly #waits = new Set<{ trouble(): string | undefined }>();

  constructor(readonly files: TreeFiles) {}

  /** The folder's state while it waits. */
  get status(): Partial<Pick<FolderStatus, "state" | "reason">> | undefined {
    const [wait] = this.#waits;
    if (wait === undefined) return undefined;
    const [reason, trouble] = ["It waits for room in the volume's cache", wait.trouble()];
    return trouble ? { state: "failing", reason: `${reason}. ${trouble}` } : { state: "syncing", reason };
  }

  /** One spool is filled while another is appended. */
  get spoolBytesMax(): number {
    return Math.max(BLOCK_BYTES, Math.floor(this.files.volume.cache.marginBytes / 2));
  }

  wait(): Promise<void> | undefined {
    const { cache } = this.files.volume;
    const room = cache.roomToWrite(this);
    if (room === undefined) return undefined;
    const wait = { trouble: () => cache.status()?.trouble };
    this.#waits.add(wait);
    return room.finally(() => this.#waits.delete(wait));
  }

  /** Waits for the room that a change needs, and for the absent contents around a patch. */
  prepare(change: TreeChange): Promise<void> | undefined {
    if (change.op === "put" && "bytes" in change.source) return this.wait();
    if (change.op !== "patch") return undefined;
    return this.files.at(change.path, async (node, { size }) => {
      await this.wait();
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
