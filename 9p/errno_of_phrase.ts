/**
 * Reads the error texts of 9P2000 servers. Many of them put a file's name into the text:
 *
 *     './permission slip' file does not exist        Plan 9's kernel, and so exportfs
 *     file does not exist: './permission slip'       9front
 *     /permission slip: file does not exist          fossil, and servers in Go
 *
 * So the name is taken off first, and the rest must be a known phrase as a whole. A single word of it never decides.
 */
import { Errno, type ErrnoName } from "../os/mod.ts";
import { PHRASES } from "./phrases.ts";

/** The phrases of Plan 9's kernel, lib9p, exportfs, ramfs, fossil, cwfs, hjfs, gefs and u9fs. */
const OF_PLAN9: Partial<Record<ErrnoName, readonly string[]>> = {
  // A node says this to a client that looks like 9pfuse.
  ESTALE: ["stale entry"],
  ENOENT: [
    "does not exist",
    "file does not exist",
    "not found",
    "file not found",
    "no such file",
    "directory entry not found",
    "directory entry not allocated",
    "directory entry is not allocated",
    "file has been removed",
    "use after remove",
    "process exited",
  ],
  EEXIST: ["exists", "already exists", "file already exists", "file or directory already exists"],
  EACCES: [
    "access permission denied",
    "access denied",
    "no permission",
    "authentication failed",
    "unknown user or failed authentication",
  ],
  EPERM: [
    "not permitted",
    "not owner",
    "not in group",
    "not owner or group leader",
    "not owner and not group leaders",
    "not a member of proposed group",
    "only owner can change group in wstat",
    "mounted directory forbids creation",
    "create prohibited",
    "remove prohibited",
    "stat prohibited",
    "write prohibited",
    "wstat prohibited",
    "cannot remove root",
    "no access to special file",
    "inappropriate use of fd",
  ],
  ENOTEMPTY: ["not empty", "directory not empty", "directory is not empty", "has children"],
  ENOTDIR: ["in a non-directory", "walk in non-directory", "create in non-directory"],
  EISDIR: ["file is a directory"],
  EBUSY: [
    "exclusive lock",
    "exclusive use file already open",
    "file is locked",
    "file locked",
    "file in use",
    "file is in use",
    "device or object already in use",
    "is a mount point",
  ],
  EROFS: [
    "read only",
    "read-only",
    "file system read only",
    "read only file system",
    "read-only filesystem",
    "file is read only",
    "snapshot is read only",
  ],
  ENOSPC: ["file system full", "file system is full", "no space", "out of space"],
  EFBIG: ["file too big"],
  ENAMETOOLONG: ["name too long"],
  ENOMEM: ["no memory", "no free memory", "out of memory"],
  EMFILE: ["no free file descriptors"],
  ENOBUFS: ["insufficient buffer space"],
  EBADF: [
    "unknown fid",
    "bad fid",
    "duplicate fid",
    "bad use of fid",
    "fid invalid",
    "fid not found",
    "fid in use",
    "fid already in use",
    "fid already opened",
    "fid unknown or out of range",
    "fid not open for read",
    "fid not open for write",
    "fid open for i/o",
    "on non open fid",
    "fd out of range or not open",
  ],
  EINVAL: [
    "bad character in file name",
    "file name syntax",
    "unknown mode",
    "invalid operation",
    "unknown control message",
    "wrong #args in control message",
  ],
  ESPIPE: ["seek in directory", "seek on a stream"],
  EINTR: ["interrupted"],
  EPIPE: ["i/o on hungup channel"],
  EOPNOTSUPP: ["not supported"],
  EIO: ["i/o error", "venti i/o error", "mount rpc error"],
};

/** Sentences of other servers, as "no such window". They count only as the whole text, where no other cause can stand beside them. */
const SENTENCES: readonly [RegExp, number][] = [
  [/^no such \w+$|^(file |directory )?\S+ (not found|does not exist)$/, Errno.ENOENT],
  [/^(file |directory )?\S+ already exists$/, Errno.EEXIST],
  [/^(\w+ )?(is |already )?(in use|busy)$/, Errno.EBUSY],
  [/^(bad|illegal) [\w #]+$/, Errno.EINVAL],
];

/** Plan 9 doubles a quote within a name. The closing quote is missing if the kernel has cut the text at ERRMAX. */
const QUOTED_NAME = /(?<!\w)(?:'(?:[^']|'')*(?:'|$)|"(?:[^"\\]|\\.)*(?:"|$))/gs;
/** The operation that cwfs, gefs and fossil name first, as in "create/wstat -- file exists". */
const OPERATION = /^(?:[a-z/]+|phase error) -- /;
/** pyroute2 sends Python's exception as JSON: `{"class": "KeyError", "argv": [], "str": "'file not found'"}`. */
const OF_PYROUTE2 = /^\{"class": "\w+", "argv": \[(?:\], "str": "'?|\d+, ")([^"']*)/;
/** Room for two paths of Linux. A longer text is not parsed. */
const TEXT_CHARS_MAX = 8400;

const BY_PHRASE = new Map<string, number>();
// Where errnos share a phrase, the lowest is its own.
for (const [errno, phrase] of Object.entries(PHRASES).reverse()) {
  BY_PHRASE.set(phrase!.toLowerCase(), Number(errno));
}
for (const [name, phrases] of Object.entries(OF_PLAN9)) {
  for (const phrase of phrases) BY_PHRASE.set(phrase, Errno[name as ErrnoName]);
}

/** The errno that an Rerror text means. EIO if the text is unknown, or if the cause cannot be told from the name. */
export function errnoOfPhrase(text: string): number {
  if (text.length > TEXT_CHARS_MAX) return Errno.EIO;
  const quoted = OF_PYROUTE2.exec(text)?.[1];
  if (quoted !== undefined) return errnoOfPhrase(quoted);
  const parts = text.toLowerCase().replace(QUOTED_NAME, "").split(": ")
    .map((part) => part.trim().replace(/ +/g, " ").replace(OPERATION, ""))
    .filter((part) => part !== "");
  if (parts.length === 0) return Errno.EIO;
  const first = BY_PHRASE.get(parts[0]);
  if (parts.length === 1) return first ?? SENTENCES.find(([form]) => form.test(parts[0]))?.[1] ?? Errno.EIO;
  // A name without quotes stands before or after the cause.
  const last = BY_PHRASE.get(parts.at(-1)!);
  if (first !== undefined && last !== undefined && first !== last) return Errno.EIO;
  return last ?? first ?? Errno.EIO;
}
