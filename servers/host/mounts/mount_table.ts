import { pathOfBytes } from "../../../9p/client_only.ts";
import { joinPath, NineError, resolvePath } from "../../../os/mod.ts";

/** One mount of this machine. */
export interface Mounted {
  /** Of the mount; given out again once it has gone. */
  readonly id: string;
  /** `major:minor` of the file system. */
  readonly device: string;
  readonly path: string;
  /** The directory of the file system that it shows. */
  readonly root: string;
  /** As `ext4`, `fuse` or `9p`. */
  readonly type: string;
  readonly source: string;
}

export const MOUNTINFO = "/proc/self/mountinfo";

/** The current mounts, in mount order. No mounted file system is accessed. */
export function readMounts(): Mounted[] {
  return parseMountinfo(Deno.readFileSync(MOUNTINFO));
}

/** The refusal to serve the empty folder that an unplugged disk leaves. */
export function unmountedDisk(folder: string): NineError {
  return new NineError(
    "ENOTCONN",
    `${folder} is empty, and a disk was mounted there: mount it again. To serve the folder without that disk, put a file into it`,
  );
}

/** proc_pid_mountinfo(5): `36 35 98:0 /root /mount/point options … - type source options`. */
export function parseMountinfo(table: Uint8Array): Mounted[] {
  // A character for each byte. Every command reads the table, so it does without node:buffer.
  let text = "";
  for (let at = 0; at < table.length; at += 4096) {
    text += Reflect.apply(String.fromCharCode, undefined, table.subarray(at, at + 4096));
  }
  return text.split("\n").flatMap((line) => {
    const [before, after] = line.split(" - ");
    const [id, , device, root, path] = before.split(" ");
    const [type, source] = after?.split(" ") ?? [];
    if (!path || !type) return [];
    return [{ id, device, path: unescape(path), root: unescape(root), type, source: unescape(source ?? "") }];
  });
}

/** Blanks and the like stand as `\040`. `text` has a character for each byte; what comes out is a path as it is served. */
function unescape(text: string): string {
  if (!/[\\\x80-\xff]/.test(text)) return text;
  const raw = text.replace(/\\([0-7]{3})/g, (_, octal) => String.fromCharCode(parseInt(octal, 8)));
  return pathOfBytes(Uint8Array.from(raw, (char) => char.charCodeAt(0))) ?? raw;
}

/**
 * The folder's path without symlinks, as the kernel lists it. A mount on it is not accessed, since a dead server would
 * hang. A path that does not resolve is unchanged.
 */
export function realFolder(folder: string): string {
  const path = resolvePath(folder);
  try {
    const inRealParent = joinPath(Deno.realPathSync(joinPath(path, "..")), path.slice(path.lastIndexOf("/")));
    return mountedAt(inRealParent) ? inRealParent : Deno.realPathSync(inRealParent);
  } catch {
    return path;
  }
}

/** The topmost mount on the folder; undefined if it is no mount point. `folder` is a `realFolder`. */
export function mountedAt(folder: string): Mounted | undefined {
  return readMounts().findLast((mount) => mount.path === folder);
}
