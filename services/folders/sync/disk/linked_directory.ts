import { pathOfBytes } from "../../../../9p/name_bytes.ts";
import { AT, c, OPEN, PATH_MAX } from "../../../../os/libc/mod.ts";
import { component, procfd } from "../../../../servers/host/libc/mod.ts";
import { split } from "../entry.ts";
import type { Disk } from "./disk.ts";

/** The real path of the directory to which a symlink of the folder leads. Undefined if it leads to none that can be reached. */
export function linkedDirectory(disk: Disk, path: string): string | undefined {
  const [dir, name] = split(path);
  // O_PATH needs no right to read the directory.
  const fd = c.openat(disk.directory(dir), component(name), OPEN.PATH | OPEN.DIRECTORY | OPEN.CLOEXEC, 0);
  if (fd < 0) return undefined;
  const target = new Uint8Array(PATH_MAX);
  const length = c.readlinkat(AT.FDCWD, procfd(fd), target, target.length);
  c.close(fd);
  return length < 0 ? undefined : pathOfBytes(target.subarray(0, length));
}
