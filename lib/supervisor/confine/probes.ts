/**
 * Asks the kernel which calls it has. Its version would not tell: distributions backport calls, and the seccomp filters of containers
 * refuse them, with ENOSYS or with EPERM.
 */
import { c, errno } from "../../../os/libc/mod.ts";
import { numberOf } from "./syscalls.ts";
import { Errno } from "../../../os/mod.ts";

export const SECCOMP_SET_MODE_FILTER = 1;
/** SECCOMP_FILTER_FLAG_*, of Linux 5.0, 5.7 and 5.19. */
export const FILTER_FLAG = { NEW_LISTENER: 1 << 3, TSYNC_ESRCH: 1 << 4, WAIT_KILLABLE_RECV: 1 << 5 } as const;
export const DESCRIPTOR_MAX = 0xffffffff;
const EFAULT = 14;

/** Since Linux 5.3. */
export function hasPidfd(): boolean {
  const fd = c.syscall(numberOf("pidfd_open")!, Deno.pid, 0, 0);
  if (fd >= 0) c.close(fd);
  return fd >= 0 || errno() === Errno.EMFILE;
}

/** Since Linux 5.6. A kernel that has it refuses an empty `struct open_how`. */
export function hasOpenat2(): boolean {
  return c.openat2(numberOf("openat2")!, -1, null, null, 0) < 0 && errno() === Errno.EINVAL;
}

/** Since Linux 5.9. */
export function hasCloseRange(): boolean {
  return c.syscall(numberOf("close_range")!, DESCRIPTOR_MAX, DESCRIPTOR_MAX, 0) === 0;
}

/** The kernel checks the flags before it reads the filter, so a null pointer gives EFAULT only if it knows them. */
export function hasFilterFlags(flags: number): boolean {
  return c.syscall(numberOf("seccomp")!, SECCOMP_SET_MODE_FILTER, flags, 0) < 0 && errno() === EFAULT;
}

/**
 * Whether the broker can hand a socket to a server. SECCOMP_IOCTL_NOTIF_ADDFD cannot be tried without installing a filter, so this
 * looks for the field `Seccomp_filters`, which also came with Linux 5.9.
 */
export function canBroker(): boolean {
  return hasFilterFlags(FILTER_FLAG.NEW_LISTENER | FILTER_FLAG.TSYNC_ESRCH) &&
    /^Seccomp_filters:/m.test(Deno.readTextFileSync("/proc/self/status"));
}
