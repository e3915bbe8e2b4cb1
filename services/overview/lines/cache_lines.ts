import { bytesText } from "../../../lib/text/bytes_text.ts";
import type { Facts } from "../facts.ts";
import { commandOf } from "../../../lib/text/lux9_command.ts";
import type { Line } from "../line.ts";

/** A line for each volume whose cache has trouble, or makes writers wait. */
export function cacheLines({ health, mesh }: Facts): Line[] {
  return health?.volumes.flatMap(({ name, at, cache }): Line[] => {
    if (!cache?.trouble && !cache?.areWritersWaiting) return [];
    const { bytesMax = 0, areWritersWaiting, trouble, vault } = cache;
    const text = [
      areWritersWaiting && `writers wait for room in its cache of ${bytesText(bytesMax)}`,
      trouble,
    ]
      .filter(Boolean).join(". ");
    if (!trouble) return [{ kind: "volume", name, level: "working", text }];
    if (cache.lostPin && at.length > 0) {
      const command = `${
        commandOf("volume", "pin", at[0] + cache.lostPin, "--remove")
      } # a pin does not follow a rename`;
      return [{ kind: "volume", name, level: "attention", text, command }];
    }
    const command = areWritersWaiting
      ? `${commandOf("volume", "cache", name, "SIZE")} # a larger cache limit lets them go on meanwhile`
      : vault
      ? commandOf("vault", "sync", name)
      : mesh
      ? "lux9 mesh status"
      : commandOf("volume", "cache", name);
    return [{ kind: "volume", name, level: "attention", text, command }];
  }) ?? [];
}
