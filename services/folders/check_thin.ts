import { NineError } from "../../os/mod.ts";
import { HELD_FORMAT_VARIABLE } from "../../state/store/mod.ts";
import type { VolumeStore } from "../../state/volume/mod.ts";

/** Throws if a folder of this volume cannot become thin now. `store` is undefined for a volume that does not exist yet. */
export function checkThin(store: VolumeStore | undefined): void {
  if (store?.thin.isOn) return;
  if (Deno.env.get(HELD_FORMAT_VARIABLE)) {
    throw new NineError(
      "EBUSY",
      "An update is on trial, and the version before it may not know thin folders: " +
        "try again after lux9 update status shows it confirmed",
    );
  }
  if (store?.cache.isBounded) {
    throw new NineError(
      "EINVAL",
      "The volume has a cache limit, which a thin folder cannot have: lux9 volume cache VOLUME none ends the limit",
    );
  }
}
