import {
  Errno,
  errnoOf,
  linkText,
  major,
  minor,
  NineError,
  pieces,
  type Principal,
  type Principals,
  reasonOf,
  type RemoteFile,
  S,
} from "../../../9p/mod.ts";
import type { TarEntry, TarKind, TarWriter } from "../../tar/mod.ts";

export interface ExportOptions {
  readonly principals: Principals;
  readonly signal: AbortSignal;
  readonly onProgress: (files: number, bytes: number, path: string) => void;
  /** Called for each file that tar cannot hold. */
  readonly onLeftOut: (path: string, reason: string) => void;
}

const KINDS = new Map<number, TarKind>([
  [S.IFREG, "file"],
  [S.IFDIR, "directory"],
  [S.IFLNK, "symlink"],
  [S.IFIFO, "fifo"],
  [S.IFCHR, "character"],
  [S.IFBLK, "block"],
]);
/** How many files with hard links are tracked, to write their later names as links. */
const LINKED_MAX = 10_000_000;

/** Writes a directory, which must not change meanwhile, to an archive. Returns the counts of files and bytes. */
export async function exportTree(
  root: RemoteFile,
  writer: TarWriter,
  options: ExportOptions,
): Promise<{ files: number; bytes: number }> {
  const { principals, signal } = options;
  const firstNames = new Map<number | bigint, string>();
  let files = 0;
  let bytes = 0;

  async function member(file: RemoteFile, path: string): Promise<void> {
    const attr = await file.getattr(signal);
    const type = attr.mode & S.IFMT;
    const kind = KINDS.get(type);
    if (kind === undefined) return options.onLeftOut(path, "a tar archive cannot contain a socket");
    const first = kind !== "directory" && attr.nlink > 1 ? firstNames.get(attr.qid.path) : undefined;
    const entry: TarEntry = {
      kind: first === undefined ? kind : "link",
      path: path === "" ? "./" : kind === "directory" ? `${path}/` : path,
      mode: attr.mode & 0o7777,
      uid: principals.uid(attr.uid),
      gid: principals.gid(attr.gid),
      uname: nameOf(attr.uid),
      gname: nameOf(attr.gid),
      size: kind === "file" && first === undefined ? Number(attr.size) : 0,
      mtime: { sec: Number(attr.mtimeSec), nsec: Number(attr.mtimeNsec) },
      target: first ?? (kind === "symlink" ? await linkText(file, signal) : ""),
      major: type === S.IFCHR || type === S.IFBLK ? major(attr.rdev) : 0,
      minor: type === S.IFCHR || type === S.IFBLK ? minor(attr.rdev) : 0,
      xattrs: first === undefined ? await xattrsOf(file) : new Map(),
    };
    await writer.entry(entry);
    if (path !== "") files++;
    if (first === undefined && kind !== "directory" && attr.nlink > 1 && firstNames.size < LINKED_MAX) {
      firstNames.set(attr.qid.path, path);
    }
    if (entry.size > 0) {
      await contents(file, entry.size, path).catch((thrown) => {
        if (!(thrown instanceof NineError) || signal.aborted) throw thrown;
        throw new NineError(errnoOf(thrown), `${path}: ${reasonOf(thrown)}. The archive is incomplete`);
      });
    }
    options.onProgress(files, bytes, path);
    if (kind === "directory") await members(file, path);
  }

  async function members(dir: RemoteFile, path: string): Promise<void> {
    await using open = await dir.clone(signal);
    await open.open(0, signal);
    for await (const { name } of open.list(signal)) {
      await using file = await dir.walk([name], signal);
      await member(file, path === "" ? name : `${path}/${name}`);
    }
  }

  async function contents(file: RemoteFile, size: number, path: string): Promise<void> {
    await using open = await file.clone(signal);
    await open.open(0, signal);
    let left = size;
    for await (const piece of pieces(open, { size, signal })) {
      const part = piece.subarray(0, left);
      await writer.content(part);
      left -= part.byteLength;
      bytes += part.byteLength;
      options.onProgress(files, bytes, path);
      if (left === 0) return;
    }
    if (left > 0) {
      throw new NineError("EIO", `${path} was truncated while it was read: ${left} bytes are missing`);
    }
  }

  async function xattrsOf(file: RemoteFile): Promise<Map<string, Uint8Array>> {
    const found = new Map<string, Uint8Array>();
    try {
      for (const name of await file.listxattr(signal)) found.set(name, await file.getxattr(name, signal));
    } catch (thrown) {
      if (errnoOf(thrown) !== Errno.EOPNOTSUPP) throw thrown;
    }
    return found;
  }

  await member(root, "");
  await writer.finish();
  return { files, bytes };
}

/** The user or group name for the header; empty for a principal that is only a number. */
function nameOf(principal: Principal): string {
  return /^[ug]id:/.test(principal) ? "" : principal;
}
