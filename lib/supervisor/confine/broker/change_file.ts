import { Buffer } from "node:buffer";
import { AT, c, OPEN, PATH_MAX, XATTR_SIZE_MAX } from "../../../../os/libc/mod.ts";
import { isWithin, NineError } from "../../../../os/mod.ts";
import { checked } from "../descriptors.ts";
import { words } from "../launcher.ts";
import { numberOf } from "../syscalls.ts";
import { cText, type Notification } from "./notification.ts";

const RESOLVE_NO_MAGICLINKS = 0x02;
/** As root, other attributes would give a program capabilities, or change its security label. */
const ATTRIBUTES_ALLOWED = /^user\.|^system\.posix_acl_(access|default)$/;

/** Changes the mode, owner, times, size or attributes of a file as the server asked, if the file is in `writable`. */
export function changeFile(asked: Notification, writable: readonly string[]): void {
  const { file, first } = targetOf(asked);
  const link = cText(`/proc/self/fd/${file}`);
  const bytes = Buffer.alloc(PATH_MAX);
  const length = checked(c.readlinkat(AT.FDCWD, link, bytes, bytes.length), "Find a file's path");
  const path = bytes.toString("latin1", 0, length);
  if (!writable.some((folder) => isWithin(path, Buffer.from(folder).toString("latin1")))) {
    throw new NineError("EACCES", `${path} was not granted for writing`);
  }
  const change = changeOf(asked, first, file, link);
  asked.checkAlive();
  checked(change(), `Change ${path}`);
}

/** The file that the call names, opened with O_PATH, and the first argument that follows its name. */
function targetOf(asked: Notification): { file: number; first: number } {
  const { call } = asked;
  if (call === "fchmodat" || call === "fchownat" || call === "utimensat") {
    const flags = call === "fchmodat" ? 0 : asked.int(call === "fchownat" ? 4 : 3);
    // futimens(3) passes no path.
    const isDescriptor = call === "utimensat" && asked.long(1) === 0n;
    const path = isDescriptor ? "" : asked.text(1);
    return { file: open(asked, asked.int(0), path, isDescriptor ? AT.EMPTY_PATH : flags), first: 2 };
  }
  const file = call.startsWith("f")
    ? open(asked, asked.int(0), "", AT.EMPTY_PATH)
    : open(asked, AT.FDCWD, asked.text(0), call.startsWith("l") ? AT.SYMLINK_NOFOLLOW : 0);
  return { file, first: 1 };
}

function changeOf(asked: Notification, first: number, file: number, link: Buffer<ArrayBuffer>): () => number {
  const { call } = asked;
  if (call.includes("chmod")) return () => c.fchmodat(AT.FDCWD, link, asked.int(first) & 0o7777, 0);
  if (call.includes("chown")) {
    return () =>
      c.fchownat(file, cText(""), asked.int(first) >>> 0, asked.int(first + 1) >>> 0, AT.EMPTY_PATH);
  }
  if (call === "truncate") return () => c.truncate(link, asked.long(first));
  if (call === "utimensat") {
    const times = asked.long(first) === 0n ? null : asked.bytes(first, 32);
    return () => c.utimensat(AT.FDCWD, link, times, 0);
  }
  const name = asked.text(first);
  if (!ATTRIBUTES_ALLOWED.test(name)) throw new NineError("EPERM", `A server may not change ${name}`);
  if (call.includes("remove")) return () => c.removexattr(link, cText(name));
  const size = Number(asked.long(first + 2));
  if (size < 0 || size > XATTR_SIZE_MAX) throw new NineError("E2BIG", `An attribute has ${size} bytes`);
  const value = asked.bytes(first + 1, size);
  return () => c.setxattr(link, cText(name), value, size, asked.int(first + 3));
}

/** Opens a path as the server sees it. Its /proc/self is not the node's, and no other link of /proc is followed. */
function open(asked: Notification, dirfd: number, path: string, flags: number): number {
  const follows = (flags & AT.SYMLINK_NOFOLLOW) === 0;
  const ofServer = (fd: number) =>
    asked.own(
      c.open(cText(`${asked.proc}/${fd === AT.FDCWD ? "cwd" : `fd/${fd}`}`), OPEN.PATH | OPEN.CLOEXEC, 0),
    );
  if (path === "" && flags & AT.EMPTY_PATH) return ofServer(dirfd);
  const [, digits, rest] = /^\/proc\/self\/fd\/(\d+)(?:\/+(.+))?$/s.exec(path) ?? [];
  if (digits !== undefined && (rest !== undefined || follows)) {
    return open(asked, Number(digits), rest ?? "", flags | AT.EMPTY_PATH);
  }
  const folder = path.startsWith("/") ? AT.FDCWD : ofServer(dirfd);
  if (
    follows && /^\d+$/.test(path) && /^\/proc\/\d+\/fd$/.test(Deno.readLinkSync(`/proc/self/fd/${folder}`))
  ) {
    return ofServer(Number(path));
  }
  const how = words(8, OPEN.PATH | OPEN.CLOEXEC | (follows ? 0 : OPEN.NOFOLLOW), 0, RESOLVE_NO_MAGICLINKS);
  return asked.own(c.openat2(numberOf("openat2")!, folder, cText(path), how, how.length));
}
