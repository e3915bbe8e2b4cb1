/** Waits until a file is on disk. Its sender may delete its own copy as soon as it has the reply. */
import { O } from "../../qid.ts";
import { splitPath } from "../path.ts";
import type { Tree } from "../tree.ts";
import { ignoreErrno } from "../../../os/mod.ts";

/** The server has no such call or does not allow it, or another client has already moved or removed the file. */
const CANNOT_SYNC = [
  "EOPNOTSUPP",
  "ENOSYS",
  "EINVAL",
  "EBADF",
  "EACCES",
  "EPERM",
  "EROFS",
  "ENOENT",
  "ESTALE",
] as const;

/**
 * Makes a file's contents and its name durable. A served folder needs a call for each. They run at once, so that a volume
 * answers both with one sync of its log, which it also shares with all other uploads that are waiting.
 */
export async function syncFile(tree: Tree, path: string): Promise<void> {
  await Promise.all([syncUnopened(tree, path), syncName(tree, path)]);
}

/** Makes the name of a file or directory durable. */
export async function syncName(tree: Tree, path: string): Promise<void> {
  await ignoreErrno(CANNOT_SYNC, syncDirectory(tree, splitPath(path).dir));
}

/** Makes a directory durable with everything below it. In a served folder, that syncs the whole file system. */
export async function syncTree(tree: Tree, path: string): Promise<void> {
  await syncUnopened(tree, path);
}

async function syncDirectory(tree: Tree, path: string): Promise<void> {
  await using dir = await tree.walk(path, { follow: true });
  // A user may be allowed to add files to a directory without reading it. Unopened, it is synced as by `syncTree`.
  await ignoreErrno(["EACCES"], dir.open(O.RDONLY));
  await dir.fsync();
}

/** Opening would need a right that the file's new mode may not give. */
async function syncUnopened(tree: Tree, path: string): Promise<void> {
  await using file = await ignoreErrno(CANNOT_SYNC, tree.walk(path, { follow: true }));
  if (file) await ignoreErrno(CANNOT_SYNC, file.fsync());
}
