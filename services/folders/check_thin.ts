import { isLastCopy, storesEverything } from "../../lib/contents/mod.ts";
import { NineError } from "../../os/mod.ts";
import type { VolumeStore } from "../../state/volume/mod.ts";
import type { MeshVolume } from "../../mesh/replication/shares/mod.ts";

/** Throws if a folder of this volume cannot become thin now. `store` is undefined for a volume that does not exist yet. */
export function checkThin(store: VolumeStore | undefined, { endsLimit = false } = {}): void {
  if (store?.thin.isOn) return;
  if (store?.cache.isBounded && !endsLimit) {
    throw new NineError(
      "EINVAL",
      "The volume has a cache limit, which a thin folder cannot have: lux9 folder add FOLDER PATH --thin replaces the limit",
    );
  }
}

/** Throws if another node's cache evicts to this copy, and would have nowhere to evict to once it is thin. */
export async function checkNoDependents(
  copy: Pick<MeshVolume, "store" | "otherCopies"> | undefined,
): Promise<void> {
  if (copy === undefined || !storesEverything(copy.store.mode)) return;
  const others = await copy.otherCopies();
  const dependent = others.find(({ needsWholeCopy }) => needsWholeCopy);
  if (dependent === undefined || !isLastCopy(others, "history")) return;
  const { node } = dependent;
  throw new NineError(
    "EBUSY",
    `The cache limit on ${node} needs a vault or a node that stores all contents. With a thin folder here, ${node} could stop syncing. ` +
      "First make the folder there thin, which ends that limit, or add a vault there and set the limit again",
  );
}
