/**
 * The layout of an encrypted home. Every command loads this file, so it imports nothing large.
 *
 *     HOME                            a symlink to HOME.encrypted/open/home, which dangles while the home is locked
 *     HOME.encrypted/key.json         the master key, sealed by the user's secret
 *     HOME.encrypted/open/            the fscrypt folder, or the mount point of gocryptfs
 *     HOME.encrypted/open/key.sha256  checks a recovery key while the home is unlocked
 *     HOME.encrypted/cipher/          the files of gocryptfs
 *     HOME.encrypted/plain            only during the conversion: the future symlink, and later the old home
 */
import { exists, joinPath } from "../../os/mod.ts";

const SUFFIX = ".encrypted";
const INSIDE = "/open/home";
/** As in Linux. */
const SYMLINKS_MAX = 40;

export function containerBeside(home: string): string {
  return home + SUFFIX;
}

export function homeBeside(container: string): string {
  return container.slice(0, -SUFFIX.length);
}

/** Relative, so that the link and the container can move together. */
export function linkTo(container: string): string {
  return container.slice(container.lastIndexOf("/") + 1) + INSIDE;
}

export function homeIn(container: string): string {
  return container + INSIDE;
}

/** The container of an encrypted home, also if the home's symlink was deleted. Undefined for any other path. */
export function containerOf(home: string): string | undefined {
  let path = home;
  for (let links = 0; links < SYMLINKS_MAX; links++) {
    if (path.endsWith(SUFFIX + INSIDE)) return path.slice(0, -INSIDE.length);
    try {
      const target = Deno.readLinkSync(path);
      path = target.startsWith("/")
        ? joinPath(target)
        : joinPath(Deno.realPathSync(joinPath(path, "..")), target);
    } catch {
      break;
    }
  }
  return !exists(path) && exists(`${containerBeside(path)}/open`) ? containerBeside(path) : undefined;
}

export function isLocked(home: string): boolean {
  return !exists(home) && containerOf(home) !== undefined;
}
