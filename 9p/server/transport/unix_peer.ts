import { c, connectUnix, hasLibc } from "../../../os/libc/mod.ts";
import { Errno } from "../../../os/mod.ts";

const NOT_TRIED: readonly number[] = [Errno.ENAMETOOLONG, Errno.EMFILE, Errno.ENFILE, Errno.ENOMEM];

/**
 * Whether somebody listens on the unix socket at that path, also from another network namespace, such as a container's.
 * Only connecting tells: /proc/net/unix lists the sockets of one namespace, by the paths that they were bound to.
 */
export function isListenedOn(path: string): boolean {
  if (!hasLibc()) return byTable(path);
  const fd = connectUnix(path);
  if (fd >= 0) c.close(fd);
  if (NOT_TRIED.includes(-fd)) return byTable(path);
  // Any other failure comes from a live socket: a full backlog, one that this user may not connect to, another type.
  return -fd !== Errno.ECONNREFUSED && -fd !== Errno.ENOENT;
}

function byTable(path: string): boolean {
  try {
    return Deno.readTextFileSync("/proc/net/unix").split("\n").some((line) => line.endsWith(` ${path}`));
  } catch {
    return false;
  }
}
