/** Files are often protected only by the mode of their folder, or of one above it, such as the user's home. */
import { dirname } from "node:path";
import { ignoreErrnoSync } from "../../../../os/mod.ts";
import { realFolder } from "../../../../servers/host/mounts/mount_table.ts";

/** The mode of a directory that only its owner may enter. */
export const CLOSED_MODE = 0o700;

const OTHERS_PASS = 0o001;
const OTHERS_LIST = 0o004;

/** Whether other users are kept out of a directory. `modes` has its mode first, and then those of the directories above it. */
export function isClosed([own, ...above]: readonly number[]): boolean {
  return !(own & OTHERS_LIST) || [own, ...above].some((mode) => !(mode & OTHERS_PASS));
}

export function isClosedOnDisk(folder: string): boolean {
  return isClosed(modesOnDisk(folder));
}

/** The modes of a folder and of the directories above it. One that is missing or cannot be examined counts as open. */
export function modesOnDisk(folder: string): number[] {
  return upwardsFrom(realFolder(folder)).map((dir) => {
    const info = ignoreErrnoSync(
      ["ENOENT", "ENOTDIR", "EACCES", "ENOTCONN", "EIO"],
      () => Deno.statSync(dir),
    );
    return info?.isDirectory ? info.mode! : 0o755;
  });
}

export function upwardsFrom(path: string): string[] {
  return dirname(path) === path ? [path] : [path, ...upwardsFrom(dirname(path))];
}
