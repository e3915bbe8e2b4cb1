import { BLOCK_BYTES } from "../entry.ts";
import { holdsRules } from "../ignore/ignore_rules.ts";
import type { TreeCalls } from "./tree_side.ts";
import type { Entry, Loaded } from "../types.ts";

/** The early reads of one directory. */
const NAMES_MAX = 256;
const BYTES_MAX = 1 << 20;
/** The directories that may wait for their visit, however deep the tree is. */
const WAITING_MAX = 16;

export interface EarlyRead {
  readonly listed: Map<string, Entry>;
  readonly loaded: Map<string, Loaded>;
}

/**
 * Has the main isolate list the next new directories and read their first files, while the Worker writes those of another one.
 * Use it only for a directory that this pass has made in the folder. That has no bases yet, so an outdated answer deletes
 * nothing, and the change that outdates it is marked for the next pass.
 */
export class EarlyReads {
  readonly #waiting = new Map<string, Promise<EarlyRead | undefined>>();

  constructor(private readonly tree: Pick<TreeCalls, "list" | "load">) {}

  /** `isIgnored` judges a name by the rules of the directories above. */
  start(dir: string, isIgnored: (name: string, isDirectory: boolean) => boolean): void {
    if (this.#waiting.has(dir) || this.#waiting.size >= WAITING_MAX) return;
    // After a failure the visit asks again, and reports the error.
    this.#waiting.set(dir, this.#read(dir, isIgnored).catch(() => undefined));
  }

  take(dir: string): Promise<EarlyRead | undefined> | undefined {
    const read = this.#waiting.get(dir);
    this.#waiting.delete(dir);
    return read;
  }

  async #read(dir: string, isIgnored: (name: string, isDirectory: boolean) => boolean): Promise<EarlyRead> {
    const listed = await this.tree.list(dir);
    const loaded = new Map<string, Loaded>();
    // The directory's own rules are not known before its visit.
    if (listed.keys().some(holdsRules)) return { listed, loaded };
    const names: string[] = [];
    let sharedBytes = 0;
    for (const [name, { size, kind }] of listed.entries().take(NAMES_MAX)) {
      if (kind === "mount" || isIgnored(name, kind === "directory")) continue;
      if (size > BLOCK_BYTES || sharedBytes + size > BYTES_MAX) break;
      names.push(name);
      sharedBytes += size;
    }
    const all = names.length > 0 ? await this.tree.load(dir, names, { fetches: false, sharedBytes }) : [];
    for (const [i, one] of all.entries()) if ("entry" in one) loaded.set(names[i], one);
    return { listed, loaded };
  }
}
