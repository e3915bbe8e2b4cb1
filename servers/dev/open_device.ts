import { Buffer } from "node:buffer";
import { Errno, NineError } from "lux9";
import { AT, c, errno, failure, OPEN } from "../../os/libc/mod.ts";

const R_OK = 4;
const W_OK = 2;

/** Opens a device of the machine, and returns its descriptor. An error says what to do. */
export function openDevice(path: string, flags: number): number {
  const name = Buffer.from(`${path}\0`);
  const fd = c.open(name, flags | OPEN.CLOEXEC | OPEN.NOCTTY, 0);
  if (fd >= 0) return fd;
  const number = errno();
  switch (number) {
    case Errno.ENOENT:
    case Errno.ENODEV:
    case Errno.ENXIO:
      throw new NineError("ENODEV", `${path} is not there: plug it in`);
    case Errno.EACCES:
      // Landlock does not judge access(2).
      if (c.faccessat(AT.FDCWD, name, flags & OPEN.RDWR ? R_OK | W_OK : R_OK, 0) === 0) {
        throw new NineError("ENODEV", `${path} was just plugged in, and the driver is about to restart`);
      }
      throw new NineError(
        "EACCES",
        `${path} may not be opened: add the node's user to its group, such as dialout or disk, and restart the node`,
      );
    case Errno.EBUSY:
      throw new NineError("EBUSY", `${path} is mounted, or another program has it`);
    default:
      throw failure(number, `Open ${path}`);
  }
}
