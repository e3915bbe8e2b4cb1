/**
 * Linux's phrase for each errno. Messages and 9P2000.u use it, and so does 9P2000 unless error_text.ts has another.
 * tests/conformance/phrases_test.ts lists the errnos that Linux or 9pfuse cannot read from any text.
 */
import { Errno } from "../os/mod.ts";

/** An errno without a phrase is an I/O error. */
const FALLBACK = "Input/output error";

/**
 * A phrase never has a name or a number in it (rule R47). Linux answers with
 * ESERVERFAULT and a line in its log for a text it does not know, so every one of these is in its table.
 */
export const PHRASES: Partial<Record<number, string>> = {
  [Errno.EPERM]: "Operation not permitted",
  [Errno.ENOENT]: "No such file or directory",
  [Errno.EINTR]: "Interrupted system call",
  [Errno.EIO]: FALLBACK,
  [Errno.ENXIO]: "No such device or address",
  [Errno.E2BIG]: "Argument list too long",
  [Errno.EBADF]: "Bad file descriptor",
  [Errno.EAGAIN]: "Resource temporarily unavailable",
  [Errno.ENOMEM]: "Cannot allocate memory",
  [Errno.EACCES]: "Permission denied",
  [Errno.EBUSY]: "Device or resource busy",
  [Errno.EEXIST]: "File exists",
  [Errno.EXDEV]: "Invalid cross-device link",
  [Errno.ENODEV]: "No such device",
  [Errno.ENOTDIR]: "Not a directory",
  [Errno.EISDIR]: "Is a directory",
  [Errno.EINVAL]: "Invalid argument",
  [Errno.ENFILE]: "Too many open files in system",
  [Errno.EMFILE]: "Too many open files",
  [Errno.ENOTTY]: "Invalid argument",
  [Errno.ETXTBSY]: "Text file busy",
  [Errno.EFBIG]: "File too large",
  [Errno.ENOSPC]: "No space left on device",
  [Errno.ESPIPE]: "Illegal seek",
  [Errno.EROFS]: "Read-only file system",
  [Errno.EMLINK]: "Too many links",
  [Errno.EPIPE]: "Broken pipe",
  [Errno.ERANGE]: "Numerical result out of range",
  [Errno.EDEADLK]: "Resource deadlock avoided",
  [Errno.ENAMETOOLONG]: "File name too long",
  [Errno.ENOLCK]: "No locks available",
  [Errno.ENOSYS]: "Function not implemented",
  // 9pfuse reads "directory" in Linux's own phrase as ENOTDIR; POSIX allows EEXIST for a directory that is not empty.
  [Errno.ENOTEMPTY]: "File exists",
  [Errno.ELOOP]: "Too many levels of symbolic links",
  [Errno.ENODATA]: "No data available",
  [Errno.EPROTO]: "Protocol error",
  [Errno.EOVERFLOW]: "Numerical result out of range",
  [Errno.EILSEQ]: "Invalid argument",
  [Errno.EMSGSIZE]: "Message too long",
  [Errno.EOPNOTSUPP]: "Operation not supported",
  [Errno.ECONNRESET]: "Connection reset by peer",
  [Errno.ENOBUFS]: "No buffer space available",
  [Errno.ENOTCONN]: "Transport endpoint is not connected",
  [Errno.ETIMEDOUT]: "Connection timed out",
  [Errno.ECONNREFUSED]: "Connection refused",
  [Errno.EHOSTUNREACH]: "No route to host",
  // Linux has no text for ESTALE.
  [Errno.ESTALE]: "No such file or directory",
  [Errno.EDQUOT]: "Disk quota exceeded",
};

/** The phrase for that errno, which is valid as the text of an Rerror. */
export function phraseOf(errno: number): string {
  return PHRASES[errno] ?? FALLBACK;
}
