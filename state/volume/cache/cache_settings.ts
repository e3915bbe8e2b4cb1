import { readFileSync } from "node:fs";
import { isPresent, NineError, replaceFileSync } from "../../../os/mod.ts";

const FILE = "cache.json";

/** One node's choices for its replica. They lie in the volume's folder, so that a restored volume is never without them. */
export interface CacheSettings {
  /** The bound on the contents that may be evicted. */
  readonly bytesMax?: number;
  /** The link to the vault that takes them. Without one they leave to a whole copy in the mesh. */
  readonly vault?: string;
  /** Paths from the volume's root, whose files are never evicted. */
  readonly pins: readonly string[];
}

/** Throws EINVAL if the file is damaged. */
export function readCacheSettings(folder: string): CacheSettings {
  const path = `${folder}/${FILE}`;
  if (!isPresent(path)) return { pins: [] };
  try {
    const { bytesMax, vault, pins } = JSON.parse(readFileSync(path, "utf8"));
    const areTexts = [vault ?? "", ...pins].every((text) => typeof text === "string") && Array.isArray(pins);
    if (areTexts && (bytesMax === undefined || Number.isSafeInteger(bytesMax) && bytesMax > 0)) {
      return { bytesMax, vault, pins };
    }
  } catch {
    // The error below says what to do.
  }
  throw new NineError(
    "EINVAL",
    `${FILE} is damaged, so nothing is evicted: run lux9 volume cache and lux9 volume pin again`,
  );
}

export function writeCacheSettings(folder: string, settings: CacheSettings): void {
  replaceFileSync(`${folder}/${FILE}`, JSON.stringify(settings));
}
