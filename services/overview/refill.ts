import { dirname } from "node:path";
import type { Tree } from "../../9p/mod.ts";
import { shellWord } from "../../lib/text/shell_word.ts";
import { ignoreErrno, NineError } from "../../os/mod.ts";
import { foldersOf, orderFolder } from "../jobs/folders/folder_files.ts";

/** Fills a deleted folder from its volume. It refuses a directory with files, since a token could then read them. */
export async function refill(tree: Tree, folder: string): Promise<void> {
  const rowOf = async () => (await foldersOf(tree)).find((row) => row.folder === folder);
  if (!(await rowOf())?.canRefill) {
    throw new NineError("EINVAL", `${folder} is no missing folder that can be refilled: look at it again`);
  }
  if (!await ignoreErrno(["ENOENT"], Deno.stat(dirname(folder)))) {
    throw new NineError("EINVAL", `${dirname(folder)} is missing too: plug in its disk, or create it first`);
  }
  if (!await isVacant(folder)) {
    throw new NineError(
      "EINVAL",
      `Something else is at ${folder} now. To merge it with the volume: lux9 folder confirm ${
        shellWord(folder)
      }`,
    );
  }
  await orderFolder(tree, ["confirm", folder]);
  const row = await rowOf();
  if (row?.state === "missing" || row?.state === "failing") {
    throw new NineError("EBUSY", `${folder} could not be refilled: ${row.reason}`);
  }
}

async function isVacant(path: string): Promise<boolean> {
  const info = await ignoreErrno(["ENOENT"], Deno.lstat(path));
  if (info === undefined) return true;
  if (!info.isDirectory) return false;
  for await (const _entry of Deno.readDir(path)) return false;
  return true;
}
