import { verbsOf } from "./dialects/verbs_of.ts";
import { Errno, errnoOf, NineError } from "../../os/mod.ts";
import type { RemoteFile } from "./remote_file.ts";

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
