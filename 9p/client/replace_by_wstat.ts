import { ignoreErrno, NineError, reasonOf } from "../../os/mod.ts";
import { verbsOf } from "./dialects/verbs_of.ts";
import type { RemoteFile } from "./remote_file.ts";

/** The caller cannot cancel the steps halfway, so each has this limit instead. */
const STEP_MS_MAX = 30_000;

/**
 * Renames `file` onto an existing file of `dir`, which stat(5) forbids. The old file is renamed aside, and is removed only
 * when the new one has its name. So the name is missing for a moment, but no failure loses either file.
 */
export async function replaceByWstat(
  file: RemoteFile,
  dir: RemoteFile,
  name: string,
  signal?: AbortSignal,
): Promise<void> {
  const shown = JSON.stringify(name);
  await using old = await dir.walk([name], signal);
  if (old.qid.path === file.qid.path) {
    throw new NineError(
      "EEXIST",
      `On this server ${shown} names the same file: rename it to a third name first`,
    );
  }
  if (old.isDirectory || file.isDirectory) {
    throw new NineError(
      "EEXIST",
      `${shown} exists, and on this server only a file can replace a file: remove it first`,
    );
  }
  const rename = (which: RemoteFile, to: string): Promise<void> =>
    verbsOf(dir.client).renameHere(which.fid, dir.fid, to, AbortSignal.timeout(STEP_MS_MAX));
  // Plan 9's older file systems allow 27 bytes in a name.
  const aside = `.lux9-old-${crypto.randomUUID().slice(0, 8)}`;
  await rename(old, aside);
  try {
    await rename(file, name);
  } catch (thrown) {
    await rename(old, name).catch(() => {
      throw new NineError(
        "EIO",
        `Replacing ${shown} failed halfway, and its old contents are in ${aside} beside it: ${
          reasonOf(thrown)
        }`,
      );
    });
    throw thrown;
  }
  // The rename has succeeded, even if the server does not let the old file go.
  await ignoreErrno(
    ["ENOENT", "EACCES", "EPERM", "EBUSY", "EIO"],
    old.remove(AbortSignal.timeout(STEP_MS_MAX)),
  );
}
