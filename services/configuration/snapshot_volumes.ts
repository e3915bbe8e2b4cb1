import { errnoOf, NineError, reasonOf } from "../../os/mod.ts";
import type { Volumes } from "../volumes/volumes.ts";

/** How many of these snapshots a volume keeps: each keeps the contents of its moment from being collected. */
const SNAPSHOTS_MAX = 10;
const AUTOMATIC = /^before-apply-\d{4}-\d\d-\d\dT\d\d\.\d\d\.\d\d\.\d{3}$/;

/** Gives every volume a snapshot of one name, and returns the name; undefined without volumes. Tries all before it throws. */
export async function snapshotVolumes(volumes: Volumes, by: string): Promise<string | undefined> {
  const name = `before-apply-${new Date().toISOString().slice(0, 23).replaceAll(":", ".")}`;
  const served = volumes.served();
  const existing = volumes.names().filter((volume) => served.includes(volume));
  const failures: NineError[] = [];
  let isTaken = false;
  for (const volume of existing) {
    try {
      const store = await volumes.store(volume);
      // A copy that this node may only read takes no snapshot, and has no work of this node to lose.
      if (store.state.options.rights?.isReader) continue;
      await store.snapshot(name, by);
      isTaken = true;
      const older = store.index.past.snapshots().map(({ name }) => name).filter((one) =>
        one !== name && AUTOMATIC.test(one)
      );
      for (const old of older.sort().slice(0, 1 - SNAPSHOTS_MAX)) await store.unsnapshot(old, by);
    } catch (thrown) {
      failures.push(
        new NineError(errnoOf(thrown), `The volume ${volume} cannot get a snapshot: ${reasonOf(thrown)}`),
      );
    }
  }
  if (failures.length > 0) throw failures[0];
  return isTaken ? name : undefined;
}
