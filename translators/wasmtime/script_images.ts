import { Buffer } from "node:buffer";

const PAGE_BYTES = 4096;
const ZEROS = new Uint8Array(PAGE_BYTES);
/** For all images of one process together. */
const BYTES_MAX = 64 * 1024 * 1024;
const SCRIPTS_MAX = 32;

/** The memory of the module js after it has loaded a script, as its difference from a fresh instance. */
export interface ScriptImage {
  readonly memoryBytes: number;
  readonly parts: readonly { readonly at: number; readonly bytes: Uint8Array }[];
}

/** Images by the hash of their script. A script that can have none is remembered as "none". */
export class ScriptImages {
  /** The least recently used comes first. */
  readonly #images = new Map<string, ScriptImage | "none">();

  get(hash: string): ScriptImage | "none" | undefined {
    const image = this.#images.get(hash);
    if (this.#images.delete(hash)) this.#images.set(hash, image!);
    return image;
  }

  /** `loaded` is undefined if loading has depended on the run. */
  add(hash: string, fresh: Uint8Array, loaded: Uint8Array | undefined): void {
    this.#images.set(hash, loaded && loaded.length <= BYTES_MAX ? imageOf(fresh, loaded) : "none");
    for (const oldest of this.#images.keys()) {
      const bytes = this.#images.values().reduce(
        (sum, one) => sum + (one === "none" ? 0 : one.memoryBytes),
        0,
      );
      if (bytes <= BYTES_MAX && this.#images.size <= SCRIPTS_MAX) break;
      this.#images.delete(oldest);
    }
  }
}

function imageOf(fresh: Uint8Array, loaded: Uint8Array): ScriptImage {
  const differs = (at: number) =>
    Buffer.compare(
      loaded.subarray(at, at + PAGE_BYTES),
      at < fresh.length ? fresh.subarray(at, at + PAGE_BYTES) : ZEROS,
    ) !== 0;
  const parts = [];
  for (let end = 0; end < loaded.length; end += PAGE_BYTES) {
    const at = end;
    while (end < loaded.length && differs(end)) end += PAGE_BYTES;
    if (end > at) parts.push({ at, bytes: loaded.slice(at, end) });
  }
  return { memoryBytes: loaded.length, parts };
}
