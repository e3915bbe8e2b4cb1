/**
 * The text of an Rerror in 9P2000, which has no error numbers. Each client reads the text in its own way:
 *
 * - Linux looks the whole text up in a table (net/9p/error.c), and gives ESERVERFAULT for any other.
 * - 9pfuse (src/cmd/9pfuse/errstr.c) looks for words, in any case.
 * - On Plan 9, Go (syscall/syscall_plan9.go) and APE, the POSIX library (ap/plan9/_errno.c), look for lower-case phrases.
 */
import { Errno } from "../os/mod.ts";
import { phraseOf } from "./phrases.ts";
import { IOHDRSZ } from "./wire/codec.ts";

/** Plan 9's wordings that all other clients read correctly too. */
const FOR_ALL: Partial<Record<number, string>> = {
  [Errno.ENOENT]: "file does not exist",
  [Errno.ESTALE]: "file does not exist",
  [Errno.EACCES]: "permission denied",
  [Errno.EEXIST]: "file already exists",
  [Errno.ENOTDIR]: "not a directory",
  [Errno.EIO]: "i/o error",
};

/** For these errors, Linux's table has no text that both Go and APE recognise. */
const FOR_PLAN9: Partial<Record<number, string>> = {
  [Errno.EPERM]: "permission denied",
  [Errno.EINTR]: "interrupted",
  [Errno.EBADF]: "fd out of range or not open",
  [Errno.ENOMEM]: "no free memory",
  [Errno.EBUSY]: "device or object already in use",
  [Errno.EEXIST]: "create -- file exists",
  [Errno.EISDIR]: "file is a directory",
  [Errno.EINVAL]: "bad arg in system call",
  [Errno.EMFILE]: "no free file descriptors",
  [Errno.ENOSPC]: "file system full",
  [Errno.ESPIPE]: "seek on a stream",
  [Errno.EROFS]: "file system read only",
  [Errno.EPIPE]: "i/o on hungup channel",
  [Errno.ENOSYS]: "operation not supported",
  [Errno.ENOTEMPTY]: "directory not empty",
  [Errno.EOPNOTSUPP]: "operation not supported",
  [Errno.ENOBUFS]: "insufficient buffer space",
  [Errno.ETIMEDOUT]: "connection timed out",
  [Errno.ECONNREFUSED]: "connection refused",
  [Errno.EDQUOT]: "file system full: over quota",
};

/** Failures of a disk or a link for which 9pfuse has no word. It would report ERANGE, "Numerical result out of range". */
const IO_ERRORS_OF_9PFUSE: ReadonlySet<number> = new Set([
  Errno.ENOSPC,
  Errno.EDQUOT,
  Errno.EFBIG,
  Errno.ECONNRESET,
  Errno.ENOTCONN,
  Errno.ECONNREFUSED,
  Errno.EHOSTUNREACH,
]);

/** APE needs the first half. The mail programs upas/fs and deliver wait for a mailbox only if they see the second. */
const LOCKED = "open/create -- file is locked: exclusive lock";

/** MAXRPC of port/devmnt.c in the fourth edition, 9legacy and 9front. */
const PLAN9_MSIZES: readonly number[] = [8192 + IOHDRSZ, 16_384 + IOHDRSZ, 32_768 + IOHDRSZ];

/** The text for a client that may be any of them. */
export function errorText(errno: number): string {
  return FOR_ALL[errno] ?? phraseOf(errno);
}

/**
 * The text for 9pfuse. It reads "stale" as ESTALE, upon which the kernel looks the path up again, whereas `rm -f` would
 * take ENOENT for success. A 9pfuse without that word reads "entry" as ENOENT.
 *
 * Unless `isCertain`, the client only looks like 9pfuse, and may well understand the text for a full disk.
 */
export function ninePFuseErrorText(errno: number, isCertain: boolean): string {
  if (isCertain && IO_ERRORS_OF_9PFUSE.has(errno)) return errorText(Errno.EIO);
  return errno === Errno.ESTALE ? "stale entry" : errorText(errno);
}

/** The text for Plan 9's kernel. `request` is the name of the message that failed. */
export function plan9ErrorText(errno: number, request: string): string {
  if (errno === Errno.EBUSY && request === "Topen") return LOCKED;
  return FOR_PLAN9[errno] ?? errorText(errno);
}

/**
 * Whether a client of 9P2000 is Plan 9's kernel, judged by its first Tattach. Linux can be given the same msize by
 * a mount option, but it numbers its fids from 0, and Plan 9 numbers them from 1.
 */
export function isPlan9Kernel(msize: number, firstFid: number): boolean {
  return PLAN9_MSIZES.includes(msize) && firstFid !== 0;
}

/**
 * Whether a client of 9P2000 is 9pfuse: as plan9port builds it, or with larger messages (docs/reference/mounting.md#9pfuse).
 * Linux's default msize is 131,096 too, but it attaches as "nobody" unless the mount names a user.
 */
export function is9pfuse(msize: number, uname: string): boolean {
  return msize === 8192 || [65_536, 131_072, 262_144].includes(msize - IOHDRSZ) && uname !== "nobody";
}
