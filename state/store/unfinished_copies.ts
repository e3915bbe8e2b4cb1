/**
 * An unfinished copy is a file of a backup folder as it was read while a program was rewriting it. The volume has it under a
 * hidden name beside the file, whose own name keeps the last complete version. Only restore points show the copy as the file.
 * docs/design/folders.md#busy-files has the reasons.
 */
import { hash } from "node:crypto";

/** The attribute of an unfinished copy that holds its `UnfinishedNote`. */
export const UNFINISHED_XATTR = "user.lux9.unfinished";

/** Every release treats such a name as that of an upload, which folders, snapshots and listings leave out. */
export const UNFINISHED_PREFIX = ".lux9-part-00000000";

export interface UnfinishedNote {
  /** The name of the file that it is a copy of. */
  readonly name: string;
  /** The `versionTag` of the volume's file of that name. Once that differs, the copy is outdated. */
  readonly after: string;
}

/** The hidden name for the unfinished copy of the file `name`. */
export function unfinishedName(name: string): string {
  return UNFINISHED_PREFIX + hash("sha256", name, "hex").slice(0, 16);
}

export function isUnfinishedName(name: string): boolean {
  return name.startsWith(UNFINISHED_PREFIX);
}

/** Tells the versions of a file apart, in the same way on all replicas. It is empty if there is no file. */
export function versionTag(file: { size: number; mtime: { sec: number; nsec: number } } | undefined): string {
  return file ? `${file.size} ${file.mtime.sec}.${file.mtime.nsec}` : "";
}

export function packNote({ name, after }: UnfinishedNote): Uint8Array {
  return new TextEncoder().encode(`${after}/${name}`);
}

/** Undefined unless the value is the note of a copy with this hidden name. Any writer of the volume can set the attribute. */
export function unpackNote(hiddenName: string, value: Uint8Array | undefined): UnfinishedNote | undefined {
  const [after, name, ...rest] = new TextDecoder().decode(value).split("/");
  if (rest.length > 0 || !name || name === "." || name === ".." || name.includes("\0")) return undefined;
  return unfinishedName(name) === hiddenName ? { name, after } : undefined;
}
