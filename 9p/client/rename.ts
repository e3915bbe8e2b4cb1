import { verbsOf } from "./dialects/verbs_of.ts";
import { Errno, errnoOf, NineError } from "../../os/mod.ts";
import { NO_REPLACE_XATTR } from "../xattrs.ts";
import type { Client } from "./client.ts";
import { RemoteFile } from "./remote_file.ts";
import { abandon } from "./walk.ts";

/** The connections whose server knows no `NO_REPLACE_XATTR`, so that it is not asked again. */
const alwaysReplacing = new WeakSet<Client>();

/**
 * Moves a name, replacing what is there: by Trenameat, by Trename where the server lacks that,
 * and in 9P2000 and .u by a wstat of the name, which cannot leave the directory (EXDEV).
 */
export async function rename(
  from: RemoteFile,
  oldName: string,
  to: RemoteFile,
  newName: string,
  signal?: AbortSignal,
): Promise<void> {
  const verbs = verbsOf(from.client);
  if (from.client.dialect === "9P2000.L") {
    try {
      return await verbs.renameAt(from.fid, oldName, to.fid, newName, signal);
    } catch (thrown) {
      if (errnoOf(thrown) !== Errno.EOPNOTSUPP) throw thrown;
    }
  } else if (from.qid.path !== to.qid.path) {
    throw new NineError(
      "EXDEV",
      `${from.client.dialect} renames within a directory only: copy ${
        JSON.stringify(oldName)
      } and remove it instead`,
    );
  }
  await using file = await from.walk([oldName], signal);
  await move(file, to, newName, signal);
}

/**
 * Moves a file as renameat2(2) does with RENAME_NOREPLACE: the server refuses with EEXIST if the name is taken. 9P has no message
 * for that, so it returns false, with nothing changed, if the server lacks Lux9's way to say it.
 */
export async function moveToFreeName(
  file: RemoteFile,
  dir: RemoteFile,
  name: string,
  signal?: AbortSignal,
): Promise<boolean> {
  const { client } = dir;
  if (client.dialect !== "9P2000.L" || alwaysReplacing.has(client)) return false;
  const newfid = client.fids.take();
  let size: number;
  try {
    size = await verbsOf(client).xattrWalk(dir.fid, newfid, NO_REPLACE_XATTR, signal);
  } catch (thrown) {
    abandon(client, newfid, signal?.aborted === true);
    if (client.end || signal?.aborted) throw thrown;
    if (errnoOf(thrown) === Errno.ENODATA || errnoOf(thrown) === Errno.EOPNOTSUPP) {
      alwaysReplacing.add(client);
    }
    return false;
  }
  const guarded = new RemoteFile(client, newfid, dir.qid);
  try {
    if (size === 1) await move(file, guarded, name, signal, true);
    return size === 1;
  } finally {
    guarded.letGo();
  }
}

/**
 * Moves the file behind a fid, whatever its name is by now. 9P2000 and .u cannot leave the directory that the file is
 * in: the caller knows that `dir` is that directory. With `noReplace`, a server's refusal to replace a file stands.
 */
export async function move(
  file: RemoteFile,
  dir: RemoteFile,
  name: string,
  signal?: AbortSignal,
  noReplace = false,
): Promise<void> {
  try {
    await verbsOf(file.client).renameHere(file.fid, dir.fid, name, signal);
  } catch (thrown) {
    if (noReplace || file.client.dialect !== "9P2000" || errnoOf(thrown) !== Errno.EEXIST) throw thrown;
    // Few servers need this, and short commands must start fast.
    const { replaceByWstat }: typeof import("./replace_by_wstat.ts") = await import(
      import.meta.resolve("./replace_by_wstat.ts")
    );
    await replaceByWstat(file, dir, name, signal);
  }
}
