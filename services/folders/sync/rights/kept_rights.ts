/** Sync does not carry owners, groups and ACLs. So an arriving version of a file gets those that the file has on this machine. */
import { evictOldest } from "../../../../lib/evict_oldest.ts";
import {
  ACCESS_ACL,
  aclForFormerOwner,
  type FileRights,
  modeAfterChange,
} from "../../../../lib/rights/mod.ts";
import { lostName } from "../../../../state/entries/mod.ts";
import { stat } from "../../../../servers/host/libc/mod.ts";
import { attempt, type Disk } from "../disk/disk.ts";
import type { LocalFile } from "../disk/local_file.ts";
import { childOf, copiedBits, hashOf, split } from "../entry.ts";
import { openPath } from "./read_rights.ts";
import { localRightsOf, setRights, setXattr } from "./set_rights.ts";

const NARROWED_MAX = 10_000;
/** A user namespace shows this owner in place of each one that it cannot name. */
const OVERFLOW_UID = 65534;

/** For a new name: the rights of the other side of its conflict, if there is one. `aside` is where the name's last file has gone. */
export function rightsOfConflict(
  disk: Disk,
  path: string,
  aside: string | undefined,
  modeInTree: number,
): FileRights | undefined {
  const [dir, name] = split(path);
  const original = lostName(name);
  const other = original === undefined ? aside : childOf(dir, original);
  using file = other === undefined ? undefined : attempt(() => openPath(disk, other));
  if (file?.entry.kind !== "file") return undefined;
  const rights = { ...localRightsOf(file), mode: file.entry.mode };
  return { ...rights, mode: modeAfterChange(rights, modeInTree) };
}

/** Gives a new version these rights. Returns false if some user may have less access than they give. */
export function keepRights(file: LocalFile, rights: FileRights): boolean {
  const result = setRights(file, { ...rights, mode: copiedBits(rights.mode & 0o7777) });
  if (result === "all") return true;
  return keepOwnersAccess(file, rights.uid) && result !== "narrowed";
}

/** A node without root becomes the owner of the files that it replaces. The former owner then needs an entry in the ACL. */
function keepOwnersAccess(file: LocalFile, uid: number): boolean {
  const { mode } = file.stat();
  if (stat.uid === uid || uid === 0) return true;
  const acl = aclForFormerOwner({ mode, xattrs: localRightsOf(file).xattrs }, uid);
  return acl === undefined || uid !== OVERFLOW_UID && setXattr(file, ACCESS_ACL, acl);
}

/** Lists the files that could not keep their rights, until the user has changed those or removed the files. */
export class KeptRights {
  /** The digest of the rights with which each file was left. */
  readonly #narrowed = new Map<string, string>();

  get notice(): string | undefined {
    const [path] = this.#narrowed.keys();
    if (path === undefined) return undefined;
    const others = this.#narrowed.size > 1 ? ` and ${this.#narrowed.size - 1} more` : "";
    return `An edit of ${path}${others} has arrived, but the file could not keep its owner, group or ACL, so other users ` +
      "may have less access to it. Add the node's user to the file's former group, and repair the file with chown and chmod";
  }

  noteNarrowed(disk: Disk, path: string): void {
    const digest = digestOf(disk, path);
    if (digest === undefined) return;
    this.#narrowed.set(path, digest);
    evictOldest(this.#narrowed, NARROWED_MAX);
  }

  /** Call after each round. Except in a scan, it stops at the first file that is not repaired, which the notice names. */
  forgetRepaired(disk: Disk, isScan: boolean): void {
    for (const [path, digest] of this.#narrowed) {
      if (digestOf(disk, path) !== digest) this.#narrowed.delete(path);
      else if (!isScan) return;
    }
  }
}

function digestOf(disk: Disk, path: string): string | undefined {
  using file = attempt(() => openPath(disk, path));
  if (file === undefined) return undefined;
  const { uid, gid, xattrs } = localRightsOf(file);
  return hashOf([uid, gid, file.entry.mode, ...xattrs].join(" "));
}
