import { type Attr, type RemoteFile, S, type Tree } from "../../../9p/mod.ts";
import { ignoreErrno } from "../../../os/mod.ts";
import { linkText, looksComputed } from "../../../9p/client_only.ts";
import { coarseRacyMs, isCoarse } from "../../../lib/time/racy_times.ts";

export interface FileInfo {
  readonly path: string;
  readonly name: string;
  readonly type: "file" | "directory" | "symlink" | "other";
  /** Bytes. Without an `etag` the file may be longer. */
  readonly size: number;
  /** Permission bits. */
  readonly mode: number;
  readonly owner: string;
  readonly group: string;
  /** ISO 8601. */
  readonly modified: string;
  readonly created?: string;
  /** The version, in quotes. Control files, streams and outputs that are not computed yet have none. */
  readonly etag?: string;
  /** Where a symbolic link points. */
  readonly target?: string;
}

const TYPES: Readonly<Record<number, FileInfo["type"]>> = {
  [S.IFREG]: "file",
  [S.IFDIR]: "directory",
  [S.IFLNK]: "symlink",
};
const RACY_MARK = "-racy";
/** The last second of the year 9999. */
const TIME_SEC_MAX = 253_402_300_799;

export function infoOf(path: string, attr: Attr): FileInfo {
  const { qid, size, mtimeSec } = attr;
  return {
    path,
    name: path.slice(path.lastIndexOf("/") + 1),
    type: TYPES[attr.mode & S.IFMT] ?? "other",
    size,
    mode: attr.mode & 0o7777,
    owner: attr.uid,
    group: attr.gid,
    modified: timeText(mtimeSec, attr.mtimeNsec),
    created: attr.btimeSec === 0 ? undefined : timeText(attr.btimeSec, attr.btimeNsec),
    etag: qid.version === 0 ? undefined : etagOf(attr),
  };
}

/**
 * A qid's version has 32 bits and wraps, so the time is added. On a file system with whole seconds, both can stay the same across
 * a change. There the size is added too, and while the file is racy its tag has a mark, so that no cache relies on that tag later.
 */
function etagOf(attr: Attr): string {
  const version = `${attr.qid.path}-${attr.qid.version}-${attr.mtimeSec}`;
  if (!isCoarse(attr) || looksComputed(attr)) return `"${version}"`;
  return `"${version}-${attr.size}${coarseRacyMs(attr) > 0 ? RACY_MARK : ""}"`;
}

/** Whether the file may change, or may have changed, without getting another tag. */
export function isRacyTag(etag: string): boolean {
  return etag.includes(RACY_MARK);
}

/** Compares tags for a conditional write, which must still succeed with the tag that the client's last write returned. */
export function isSameTag(one: string, other: string | undefined): boolean {
  return one.replace(RACY_MARK, "") === other?.replace(RACY_MARK, "");
}

/** Describes the file behind a fid, and closes the fid. */
export async function describe(path: string, file: RemoteFile): Promise<FileInfo> {
  try {
    const info = infoOf(path, await file.getattr());
    return info.type === "symlink"
      ? { ...info, target: await ignoreErrno(["EACCES"], linkText(file)) }
      : info;
  } finally {
    file.letGo();
  }
}

export async function stat(tree: Tree, path: string, follow: boolean): Promise<FileInfo> {
  return await describe(path, await tree.walk(path, { follow }));
}

export function find(tree: Tree, path: string, follow: boolean): Promise<FileInfo | undefined> {
  return ignoreErrno(["ENOENT", "ENOTDIR"], stat(tree, path, follow));
}

export function childPath(dir: string, name: string): string {
  return dir === "/" ? `/${name}` : `${dir}/${name}`;
}

function timeText(sec: number, nsec: number): string {
  return new Date(Math.abs(sec) > TIME_SEC_MAX ? 0 : sec * 1000 + Math.floor(nsec / 1e6)).toISOString();
}
