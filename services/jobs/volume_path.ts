import { namesOf, pathOf } from "../../9p/client_only.ts";
import { NineError } from "../../os/mod.ts";
import type { VolumeStatus } from "../../faces/client/control/mod.ts";

/** A path of the tree, and the same path relative to its volume's root. */
export interface InVolume {
  readonly volume: VolumeStatus;
  readonly path: string;
  readonly inside: string;
}

/** The volume that is mounted nearest above a path, which need not exist. EINVAL if there is none. */
export function inVolume(volumes: readonly VolumeStatus[], path: string): InVolume {
  const names = namesOf(path);
  const [found] = volumes.flatMap((volume) => volume.at.map((at) => ({ volume, at: namesOf(at) })))
    .filter(({ at }) => at.every((name, i) => names[i] === name))
    .sort((a, b) => b.at.length - a.at.length);
  if (found === undefined) {
    const places = volumes.flatMap(({ at }) => at).join(", ") || "none";
    throw new NineError("EINVAL", `${path} is not in a volume; the node's volumes: ${places}`);
  }
  return { volume: found.volume, path: pathOf(names), inside: pathOf(names.slice(found.at.length)) };
}
