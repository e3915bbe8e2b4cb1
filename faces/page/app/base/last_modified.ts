/** Chromium takes a file's time 0 for "no time", and reports its own epoch, the year 1601. */
const CHROMIUM_EPOCH_MS = Date.UTC(1601, 0);

export function lastModifiedMs({ lastModified }: File): number {
  return lastModified === CHROMIUM_EPOCH_MS ? 0 : lastModified;
}
