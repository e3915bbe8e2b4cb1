import type { FileRights } from "../../../../lib/rights/mod.ts";
import { lostName } from "../../../../state/entries/mod.ts";
import { attempt, type Disk } from "../disk/disk.ts";
import type { LocalFile } from "../disk/local_file.ts";
import { childOf, copiedBits, split } from "../entry.ts";
import { openPath } from "./read_rights.ts";
import { localRightsOf, setRights } from "./set_rights.ts";

export type OwnRights = Omit<FileRights, "mode">;

/** Sync does not carry owners, groups and ACLs. So an arriving version of a file gets those that the file has on this machine. */
export class KeptRights {
  #narrowed = 0;
  #lastPath = "";

  get notice(): string | undefined {
    if (this.#narrowed === 0) return undefined;
    const others = this.#narrowed > 1 ? ` and ${this.#narrowed - 1} more` : "";
    return `An edit of ${this.#lastPath}${others} has arrived, but the file could not keep its group or ACL, so other users ` +
      "may have less access to it. Add the node's user to that group, and then repair the file with chgrp and chmod";
  }

  /** For a new name: the rights of the other side of its conflict, if there is one. `aside` is where the name's last file has gone. */
  ofConflict(disk: Disk, path: string, aside: string | undefined): OwnRights | undefined {
    const [dir, name] = split(path);
    const original = lostName(name);
    const other = original === undefined ? aside : childOf(dir, original);
    using file = other === undefined ? undefined : attempt(() => openPath(disk, other));
    return file?.entry.kind === "file" ? localRightsOf(file) : undefined;
  }

  apply(file: LocalFile, path: string, rights: OwnRights, mode: number): void {
    if (setRights(file, { ...rights, mode: copiedBits(mode & 0o7777) }) !== "narrowed") return;
    this.#narrowed++;
    this.#lastPath = path;
  }
}
