import type { Tree } from "../../../9p/client_only.ts";
import { ignoreErrno } from "../../../os/mod.ts";
import { BUILD_XATTR, REPEAT_XATTR } from "../../../servers/computed/xattrs.ts";

/** From now on, all translators that run for this connection see the present time, or in a repeat the same time as before. */
export async function beginPass(tree: Tree, isRepeat = false): Promise<void> {
  // A user may lack /x, or have mounted something else there.
  const unavailable = ["ENOENT", "EACCES", "ENODATA", "EOPNOTSUPP"] as const;
  await using root = await ignoreErrno(unavailable, tree.walk("/x"));
  if (root) await ignoreErrno(unavailable, root.getxattr(isRepeat ? REPEAT_XATTR : BUILD_XATTR));
}
