/** The folder in which this thread is writing. Files come folder by folder, so it stays open from one to the next. */
import { c, errno, failure, OPEN } from "../../../../os/libc/mod.ts";
import { component, path } from "../../../../servers/host/libc/mod.ts";

const FLAGS = OPEN.PATH | OPEN.DIRECTORY | OPEN.NOFOLLOW | OPEN.CLOEXEC;

let held: { readonly folder: string; readonly fd: number } | undefined;

/**
 * A descriptor of the folder, which is valid until the next call. Its path must have no symbolic link: another user who may
 * write to the target could put one there, and so choose where root's restore writes.
 */
export function holdFolder(folder: string): number {
  if (held?.folder === folder) return held.fd;
  releaseFolder();
  let fd = c.open(path("/"), FLAGS, 0);
  if (fd < 0) throw failure(errno(), "Open /");
  for (const name of folder.split("/").filter((name) => name !== "")) {
    const above = fd;
    try {
      fd = c.openat(above, component(name), FLAGS, 0);
      if (fd < 0) throw failure(errno(), `Open the folder ${folder}`);
    } finally {
      c.close(above);
    }
  }
  held = { folder, fd };
  return fd;
}

export function releaseFolder(): void {
  if (held) c.close(held.fd);
  held = undefined;
}
