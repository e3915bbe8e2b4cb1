import { hash } from "node:crypto";
import { S } from "../../../9p/qid.ts";
import { Errno, NineError, SpecificError } from "../../../os/mod.ts";
import type { Entry } from "./types.ts";

/** Large files are compared and moved in blocks of this size. */
export const BLOCK_BYTES = 1 << 20;
/** The error of a change that has no room in the volume's cache while nothing can be evicted. */
export const CACHE_FULL = Errno.ENOBUFS;
/** The error for a file of a first copy whose contents are on their way. */
export const NOT_ARRIVED = Errno.ENODATA;
/** 132 bits of SHA-256, in base64. */
const HASH_LENGTH = 22;

export function hashOf(bytes: Uint8Array | string): string {
  return hash("sha256", bytes, "base64url").slice(0, HASH_LENGTH);
}

export function blockCount(size: number): number {
  return Math.max(1, Math.ceil(size / BLOCK_BYTES));
}

export function kindOf(mode: number): Entry["kind"] {
  const type = mode & S.IFMT;
  return type === S.IFREG
    ? "file"
    : type === S.IFDIR
    ? "directory"
    : type === S.IFLNK
    ? "symlink"
    : "special";
}

/** The bits of a mode that are copied. Setuid and setgid never are. */
export function copiedBits(mode: number): number {
  return mode & ((mode & S.IFMT) === S.IFDIR ? 0o1777 : 0o777);
}

export function parseTime(time: string): { sec: number; nsec: number } {
  const [sec, nsec] = time.split(".");
  return { sec: Number(sec), nsec: Number(nsec) };
}

export function mtimeMsOf({ mtime }: Pick<Entry, "mtime">): number {
  const { sec, nsec } = parseTime(mtime);
  return sec * 1000 + nsec / 1e6;
}

export function childOf(dir: string, name: string): string {
  return dir === "" ? name : `${dir}/${name}`;
}

export function split(path: string): [dir: string, name: string] {
  const slash = path.lastIndexOf("/");
  return [path.slice(0, Math.max(slash, 0)), path.slice(slash + 1)];
}

/** The file changed between two steps. The engine looks at it again. */
export function changedMeanwhile(path: string): NineError {
  return new NineError("ESTALE", `${path} keeps changing while it is copied`);
}

/** A patch of up to this many blocks is a small edit. A database changes its first block with every commit. */
export const SMALL_PATCH_BLOCKS = 2;

export function folderFull(): NineError {
  return new SpecificError("ENOSPC", "The folder's disk is full", "folder-full");
}
