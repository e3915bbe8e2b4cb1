import { bytesText } from "../../lib/text/bytes_text.ts";
import type { CacheStatus } from "../../state/volume/mod.ts";
import { counted } from "../../lib/text/counted.ts";

/** A volume's bound, pins and their trouble in one line. */
export function cacheText({ bytesMax, pins, areWritersWaiting, trouble }: CacheStatus): string {
  return [
    bytesMax && `keeps at most ${bytesText(bytesMax)} here`,
    pins.length > 0 && counted(pins.length, "pin"),
    areWritersWaiting && "writers wait for room",
    trouble,
  ].filter(Boolean).join("; ");
}
