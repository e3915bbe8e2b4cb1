import { NineError } from "../../../os/mod.ts";
import type { Point } from "../head/mod.ts";

/** The point with this id. Throws unless the replica with this incarnation may delete it. */
export function deletablePoint(id: string, points: readonly Point[], incarnation: string): Point {
  const point = points.find((point) => point.id === id);
  if (point === undefined) {
    throw new NineError(
      "ENOENT",
      `The vault has no restore point ${id}: lux9 vault history lists their ids`,
    );
  }
  if (point.number === points.at(-1)!.number) {
    throw new NineError(
      "EINVAL",
      `${id} is the present state of the volume: only lux9 vault rm --drop deletes that`,
    );
  }
  if (point.snapshot?.holders.includes(incarnation) && !point.isForeign) {
    throw new NineError(
      "EINVAL",
      `${id} is this node's snapshot ${point.snapshot.name}: run lux9 snapshot rm first`,
    );
  }
  return point;
}
