import type { MemoryImage } from "../../../wasmtime/mod.ts";
import type { RunClock } from "../../../wasi/mod.ts";
import type { SavedNotes } from "../run_notes.ts";

/** Of all images of one process together. That of a Python script has some 25 MiB. */
export const IMAGES_BYTES_MAX: number = 128 * 1024 * 1024;
const LOADS_MAX = 32;

/** The state of a run after its script has loaded. */
export interface ScriptImage {
  readonly memory: MemoryImage;
  readonly times: RunClock["times"];
  readonly notes: SavedNotes;
}

/** The record of one loading of a script. */
export interface Load {
  /** Covers all that the loading could see, except the contents of further inputs. */
  readonly key: string;
  /** The further inputs that it has read, in that order. */
  readonly reads: readonly { readonly path: string; readonly hash: string }[];
  /** Set if the loading depends on its run, and so has to be a part of each. */
  readonly dependence?: string | undefined;
  readonly image?: ScriptImage | undefined;
}

/** The recent loads of a process, which serves one user. It owns their images. */
export class ImageCache {
  /** The least recently used comes first. */
  readonly #loads = new Set<Load>();

  /**
   * The load that this run would repeat. `hashOf` reads a further input of this run, so an image is found only by a reader who
   * has the bytes that went into it. The comparison ends at the first difference, and so reads no file that loading would not.
   */
  find(key: string, hashOf: (path: string) => string): Load | undefined {
    const found = this.#loads.values().find((load) =>
      load.key === key && load.reads.every(({ path, hash }) => hashOf(path) === hash)
    );
    if (found && this.#loads.delete(found)) this.#loads.add(found);
    return found;
  }

  add(load: Load, replaced?: Load): void {
    if (replaced) this.#remove(replaced);
    this.#loads.add(load);
    for (const oldest of this.#loads) {
      const bytes = this.#loads.values().reduce((sum, { image }) => sum + (image?.memory.size ?? 0), 0);
      if (bytes <= IMAGES_BYTES_MAX && this.#loads.size <= LOADS_MAX) return;
      this.#remove(oldest);
    }
  }

  #remove(load: Load): void {
    this.#loads.delete(load);
    load.image?.memory.close();
  }
}
