/** Which paths are indexed, and when a row is out of date. Both isolates use these rules. */
import { type Attr, Qt } from "../../9p/mod.ts";
import { isWithin } from "../../os/mod.ts";

/** A mount point. Volumes and folders of the machine or of memory are stored; other nodes, servers and views are not. */
export interface MountPoint {
  readonly path: string;
  readonly isStored: boolean;
}

/** The nearest mount decides. */
export function isStored(mounts: readonly MountPoint[], path: string): boolean {
  let nearest: MountPoint | undefined;
  for (const mount of mounts) {
    if (isWithin(path, mount.path) && mount.path.length > (nearest?.path.length ?? 0)) nearest = mount;
  }
  return nearest?.isStored ?? false;
}

/** The names in a folder that lead to stored mounts. */
export function namesToStored(mounts: readonly MountPoint[], dir: string): string[] {
  const below = mounts.filter(({ path, isStored }) => isStored && path !== dir && isWithin(path, dir));
  return [...new Set(below.map(({ path }) => path.slice(dir === "/" ? 1 : dir.length + 1).split("/")[0]))];
}

/** Differs between two files, and between two versions of a regular file. */
export function stampOf({ qid, size, mtimeSec, mtimeNsec }: Attr): string {
  return qid.type & Qt.DIR ? `${qid.path}` : `${qid.path} ${qid.version} ${size} ${mtimeSec}.${mtimeNsec}`;
}
