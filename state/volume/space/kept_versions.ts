/** Versions that history keeps for a month, whatever its periods are, since the user was told how to bring them back. */
import { readFileSync } from "node:fs";
import { replaceFile } from "../../../os/mod.ts";
import { Serial } from "../../../lib/async/serial.ts";
import type { KeptVersion } from "../messages.ts";

const FILE = "kept_versions.json";
const KEPT_MS = 30 * 86_400_000;
/** Each keeps a whole tree from being thinned out. */
const KEPT_MAX = 100;

type Stored = KeptVersion & { readonly timeMs: number };

export class KeptVersions {
  readonly #path: string;
  readonly #saving = new Serial();
  #stored: readonly Stored[] | undefined;

  constructor(volumeFolder: string) {
    this.#path = `${volumeFolder}/${FILE}`;
  }

  list(nowMs: number): Stored[] {
    return (this.#stored ??= this.#read()).filter(({ timeMs }) => nowMs - timeMs <= KEPT_MS);
  }

  /** The version counts as kept at once, and after a restart too once the promise has resolved. */
  add(version: KeptVersion, nowMs: number): Promise<void> {
    this.#stored = [{ ...version, timeMs: nowMs }, ...this.list(nowMs)].slice(0, KEPT_MAX);
    return this.#saving.run(() => replaceFile(this.#path, JSON.stringify(this.#stored)));
  }

  #read(): Stored[] {
    try {
      const stored: Stored[] = JSON.parse(readFileSync(this.#path, "utf8"));
      return stored.filter(({ ino, version, seq, timeMs }) =>
        [ino, version, seq].every(Number.isSafeInteger) && typeof timeMs === "number"
      );
    } catch {
      // Most volumes have no such file, and a damaged one must not stop garbage collection.
      return [];
    }
  }
}
