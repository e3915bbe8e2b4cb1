/** Sets the owner, group, ACLs and mode of a folder's file, for syncing and restoring alike. What cannot be set widens nobody's access. */
import {
  ACCESS_ACL,
  DEFAULT_ACL,
  type FileRights,
  forOtherGroup,
  modeWithoutAcl,
} from "../../../../lib/rights/mod.ts";
import { AT, c, KEEP_ID } from "../../../../os/libc/mod.ts";
import { attribute, EMPTY, procfd } from "../../../../servers/host/libc/mod.ts";
import { attempt } from "../disk/disk.ts";
import type { LocalFile } from "../disk/local_file.ts";
import { readXattr } from "./read_rights.ts";

/** The owner, group and ACL that a file passes on to its new version. The mode is synced. */
export function localRightsOf(file: LocalFile): Omit<FileRights, "mode"> {
  const acl = attempt(() => readXattr(file, ACCESS_ACL));
  return { ...file.owner, xattrs: new Map(acl ? [[ACCESS_ACL, acl]] : []) };
}

/** `all` if the file has got all of them. Otherwise `narrowed` if users other than its owner may have lost access, or else `some`. */
export function setRights(file: LocalFile, rights: FileRights): "all" | "some" | "narrowed" {
  const chown = (uid: number) => c.fchownat(file.fd, EMPTY, uid, rights.gid, AT.EMPTY_PATH) === 0;
  // Some file systems refuse every chown, even one that changes nothing.
  const isInGroup = file.owner.gid === rights.gid;
  let isWhole = isInGroup && file.owner.uid === rights.uid || chown(rights.uid);
  if (file.entry.kind === "symlink") return isWhole ? "all" : "some";
  const hasGroup = isWhole || isInGroup || chown(KEEP_ID);
  let { mode, xattrs } = hasGroup ? rights : forOtherGroup(rights);
  let isNarrowed = !hasGroup && xattrs.has(ACCESS_ACL);
  // The file may have inherited these from its directory.
  for (const name of [ACCESS_ACL, DEFAULT_ACL]) c.removexattr(procfd(file.fd), attribute(name));
  for (const [name, value] of xattrs) {
    if (setXattr(file, name, value)) continue;
    isWhole = false;
    if (name !== ACCESS_ACL) continue;
    mode = modeWithoutAcl(mode, value);
    isNarrowed = true;
  }
  const hasMode = chmod(file, mode);
  return isNarrowed || mode !== rights.mode ? "narrowed" : isWhole && hasMode ? "all" : "some";
}

export function setXattr({ fd }: LocalFile, name: string, value: Uint8Array): boolean {
  return c.setxattr(procfd(fd), attribute(name), value as Uint8Array<ArrayBuffer>, value.length, 0) === 0;
}

export function chmod({ fd }: LocalFile, mode: number): boolean {
  return c.fchmodat(AT.FDCWD, procfd(fd), mode & 0o7777, 0) === 0;
}
