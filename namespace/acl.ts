import { type Attr, Errno, errnoOf, type MaybePromise, type RequestContext, then } from "../9p/mod.ts";
import { recover } from "../lib/async/maybe_promise.ts";
import { ACCESS_ACL, aclGrantsFor } from "../lib/rights/mod.ts";
import type { Backing } from "./node.ts";

/**
 * The permissions of the entries in a file's ACL that apply to the caller, or undefined if the mode says it all. With an ACL, the
 * mode's group bits are only its mask. If the ACL cannot be read, this throws, and so the request is refused.
 */
export function readAclGrants(
  { mount, inner }: Backing,
  attr: Attr,
  call: RequestContext,
): MaybePromise<number[] | undefined> {
  const ids = mount.source.aclIds;
  const { name, groups, standing } = call.user;
  // The mode has the exact permissions of the file's owner and of others.
  if (!ids || standing === "none" || name === attr.uid) return undefined;
  const read = recover(() => mount.server.getxattr?.(inner, ACCESS_ACL, call), (thrown) => {
    if (errnoOf(thrown) !== Errno.ENODATA && errnoOf(thrown) !== Errno.EOPNOTSUPP) throw thrown;
    return undefined;
  });
  return then(read, (acl) => {
    if (!acl) return undefined;
    const user = { uid: ids.uid(name), gids: Array.from(groups, (group) => ids.gid(group)) };
    return aclGrantsFor(acl, { mode: attr.mode, gid: ids.gid(attr.gid) }, user);
  });
}
