import process from "node:process";
import { evictOldest } from "../../lib/evict_oldest.ts";
import type { Contents } from "./description.ts";

const FILES_MAX = 16_384;

/** When the contents of each path were first seen. rsync would pass over a file that changed, but kept its length and time. */
export class ChangeTimes {
  readonly #seen = new Map<string, { readonly sum: number; readonly timeSec: number }>();

  of(path: string, contents: Contents): number {
    const seen = this.#seen.get(path);
    // Not imported, so that other servers do not load zlib.
    const sum = process.getBuiltinModule("node:zlib").crc32(contents);
    if (seen?.sum === sum) return seen.timeSec;
    const timeSec = Math.floor(Date.now() / 1000);
    evictOldest(this.#seen, FILES_MAX);
    this.#seen.set(path, { sum, timeSec });
    return timeSec;
  }
}
