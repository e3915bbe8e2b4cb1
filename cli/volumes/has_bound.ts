import { readCacheSettings } from "../../state/volume/cache/cache_settings.ts";

/** Whether the volume in a folder has a bound. It needs no node. */
export function hasBound(folder: string): boolean {
  try {
    return readCacheSettings(folder).bytesMax !== undefined;
  } catch {
    // Damaged settings may have had one.
    return true;
  }
}
