import { lstat } from "node:fs/promises";
import { within } from "../../../lib/async/pause.ts";
import { Slice } from "../../../lib/async/turns.ts";
import { type IndexReader, isDirectory, type NodeRow, ROOT_INO } from "../../store/mod.ts";
import type { StateWorker } from "../supervision/state_worker.ts";
import { looksSynced, placesOf, type SyncedFolder } from "../folder_file.ts";

const NAMES_AT_ONCE = 500;
/** A walk that takes longer than this is followed by a pause, a multiple of its duration. */
const LONG_WALK_MS = 50;
/** A missing file is looked for again sooner, since it may only be a change that was about to be synced. */
const PAUSE_FACTOR = { complete: 200, incomplete: 10 };

export interface SyncedFoldersOptions {
  readonly state: StateWorker;
  /** See `findFolders` of `VolumeStoreOptions`. */
  find(): Promise<readonly SyncedFolder[]> | undefined;
  index(): IndexReader;
  lacks(file: NodeRow): boolean;
}

/** The synced folders of a volume, as a source of the contents that it has evicted. The Worker reads their files. */
export class SyncedFolders {
  readonly #options: SyncedFoldersOptions;
  #folders: readonly SyncedFolder[] = [];
  #last: { readonly haveAll: boolean; readonly untilMs: number } | undefined;
  #walking: Promise<void> | undefined;
  #isClosed = false;

  constructor(options: SyncedFoldersOptions) {
    this.#options = options;
  }

  /** Tells the Worker which folders there are now. Returns whether there is any. */
  async refresh(): Promise<boolean> {
    const { state, find } = this.#options;
    const syncedFolders = await find() ?? [];
    if (this.#isClosed) return false;
    if (JSON.stringify(syncedFolders) !== JSON.stringify(this.#folders)) {
      this.#folders = syncedFolders;
      this.#last = undefined;
      const { merge, copyDays } = Object.assign(state.options, { syncedFolders });
      if (state.worker !== undefined) {
        state.say({ kind: "settings", settings: { merge, copyDays, syncedFolders } });
      }
    }
    return syncedFolders.length > 0;
  }

  /**
   * Whether the folders have every current file that the volume lacks, judging by sizes and times. This is for reports: nothing may
   * be deleted because of it. After `waitMs` the last walk counts, and before the first one a folder of the whole volume does.
   */
  async haveAll(waitMs: number): Promise<boolean> {
    await within(waitMs, this.#walking ??= this.#walkIfDue().finally(() => this.#walking = undefined));
    return this.#last?.haveAll ?? this.#folders.some(({ path }) => path === "");
  }

  close(): void {
    this.#isClosed = true;
  }

  async #walkIfDue(): Promise<void> {
    if (!await this.refresh() || performance.now() < (this.#last?.untilMs ?? 0)) return;
    const folders = this.#folders;
    const beganMs = performance.now();
    const haveAll = await this.#walk();
    const tookMs = performance.now() - beganMs;
    const pauseMs = tookMs < LONG_WALK_MS ? 0 : tookMs * PAUSE_FACTOR[haveAll ? "complete" : "incomplete"];
    if (folders === this.#folders) this.#last = { haveAll, untilMs: performance.now() + pauseMs };
  }

  async #walk(): Promise<boolean> {
    const { index, lacks } = this.#options;
    const slice = new Slice();
    for (const left = [{ ino: ROOT_INO, path: "", after: 0 }]; left.length > 0;) {
      const directory = left.pop()!;
      const page = index().list(directory.ino, directory.after, NAMES_AT_ONCE);
      if (page.length === NAMES_AT_ONCE) left.push({ ...directory, after: page.at(-1)!.eid });
      for (const { name, node } of page) {
        const path = `${directory.path}/${name}`;
        if (isDirectory(node)) left.push({ ino: node.ino, path, after: 0 });
        else if (lacks(node) && !await this.#have(path, node)) return false;
        await slice.yieldIfDue();
        if (this.#isClosed) return false;
      }
    }
    return true;
  }

  async #have(path: string, file: NodeRow): Promise<boolean> {
    for (const { folder, rest } of placesOf(this.#folders, path)) {
      // A file that cannot be reached is no copy, whatever the reason.
      if (await lstat(folder + rest).then((found) => looksSynced(found, file), () => false)) return true;
    }
    return false;
  }
}
