import {
  ACCESS_ACL,
  isAcl,
  modeForAnyGroup,
  modeWithoutAcl,
  withoutPrivileges,
} from "../../../lib/rights/mod.ts";
import type { Entry } from "../archive/entry.ts";
import { restoredEntry, type Trust } from "../archive/restored_entry.ts";

/** An entry as the tree shows it. `cp -a` copies all that it sees, so it must not see rights that a restore would withhold. */
export function shownEntry(stored: Entry, trust: Trust): Entry {
  // A mount may show another owner than the recorded one, and the copy would then run as that user.
  const { rights, ...entry } = withoutPrivileges(restoredEntry(stored, trust));
  // A mount passes on no ACLs, and shows the recorded group only to root.
  const acl = entry.xattrs.get(ACCESS_ACL);
  const mode = acl ? modeWithoutAcl(entry.mode, acl) : entry.mode;
  const isOtherGroup = typeof rights === "object" && Deno.uid() !== 0 && rights.gid !== Deno.gid();
  return {
    ...entry,
    mode: isOtherGroup ? modeForAnyGroup(mode) : mode,
    xattrs: new Map(entry.xattrs.entries().filter(([name]) => !isAcl(name))),
    rdev: trust.isForeign || trust.hasOtherWriters ? 0 : entry.rdev,
  };
}
