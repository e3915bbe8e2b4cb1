import { basename } from "node:path";
import { c, errno, failure, OPEN } from "../../../../os/libc/mod.ts";
import { Errno } from "../../../../os/mod.ts";
import { component } from "../../../../servers/host/libc/mod.ts";
import { readMounts } from "../../../../servers/host/mounts/mount_table.ts";

/**
 * Finds the mounts below a folder before Linux 5.8, where statx does not mark them. A bind mount may have the folder's device
 * number, so this compares the field `mnt_id` of proc_pid_fdinfo(5).
 */
export class MountFinder {
  readonly #id: string | undefined;
  /** The last names of all mount points. Reading fdinfo for every other name too would slow a scan down. */
  readonly #names = new Set(readMounts().map(({ path }) => basename(path)));

  constructor(folder: number) {
    this.#id = mountIdOf(folder);
  }

  isOnOtherMount(fd: number): boolean {
    return mountIdOf(fd) !== this.#id;
  }

  isMountPoint(directory: number, name: string): boolean {
    if (!this.#names.has(name)) return false;
    const fd = c.openat(directory, component(name), OPEN.PATH | OPEN.NOFOLLOW | OPEN.CLOEXEC, 0);
    if (fd < 0 && errno() === Errno.ENOENT) return false;
    if (fd < 0) throw failure(errno(), `Look at ${name}`);
    try {
      return this.isOnOtherMount(fd);
    } finally {
      c.close(fd);
    }
  }
}

function mountIdOf(fd: number): string | undefined {
  return /^mnt_id:\s+(\d+)/m.exec(Deno.readTextFileSync(`/proc/self/fdinfo/${fd}`))?.[1];
}
