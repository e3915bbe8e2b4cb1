/**
 * A served folder's file is on the disk and in the mount, and two mounts show the same files. To `cp` these look like two
 * files, so it opens one for reading, empties the other, and copies nothing.
 */
import { IDENTITY_XATTR, isSameFile, NineError, parseIdentity } from "../../9p/mod.ts";
import { machineIdentity } from "../../9p/interface/mod.ts";
import { ignoreErrno } from "../../os/mod.ts";
import type { FileSystem } from "./file_system.ts";
import type { Inode } from "./inodes.ts";
import { filesReadBy } from "./kernel/caller.ts";
import type { Request } from "./kernel/request.ts";

/** Throws EBUSY if the process that is about to truncate the file has it open for reading outside this mount. */
export async function checkNotReadElsewhere(fs: FileSystem, inode: Inode, request: Request): Promise<void> {
  const { size, qid } = inode.attr;
  if (!fs.isNode || size === 0 || qid.version === 0) return;
  const read = filesReadBy(request.header.pid);
  // All mounts of a node give a file the same inode number.
  const isInOtherMount = inode.opens.length === 0 && read.some((file) => file.inode === BigInt(qid.path));
  // The question costs a round trip, which a far file is worth only if the sizes agree.
  const candidates = fs.isDistant(inode.dentries.at(-1)?.dir)
    ? read.filter((file) => file.size === size)
    : read;
  if (!isInOtherMount) {
    if (candidates.length === 0) return;
    const asking = Promise.resolve(fs.server.getxattr(inode.node, IDENTITY_XATTR, request));
    const value = await ignoreErrno(["ENODATA", "EOPNOTSUPP", "ENOENT"], asking);
    const own = value && parseIdentity(new TextDecoder().decode(value));
    const others = await Promise.all(candidates.map((file) => machineIdentity({ ...file, magic: 0 })));
    if (!others.some((other) => isSameFile(own, other))) return;
  }
  throw new NineError(
    "EBUSY",
    "The program is reading this file by another path, and would empty its own input",
  );
}
