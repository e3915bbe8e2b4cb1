import type { Tree } from "../../../9p/mod.ts";
import { visible } from "../../../lib/text/escape.ts";
import { Exit, ignoreErrno } from "../../../os/mod.ts";
import { makesPlainCopy, plainCopyText } from "../../folders/plain_copy.ts";
import { localHomeOf } from "../../space/copy_space.ts";
import type { FrontEnd } from "../front_end.ts";

export interface PlainCopyOption {
  /** The files of an encrypted folder may be copied into a data directory that is not. */
  readonly allowPlainCopy?: boolean;
}

/** Asks before the files of a new, encrypted folder go to a plain data directory, and exits in a script. `path` is theirs in the tree. */
export async function checkPlainCopy(
  ui: FrontEnd,
  tree: Tree,
  { folder, volume, path, allowPlainCopy }: PlainCopyOption & {
    folder: string;
    volume: string;
    path?: string;
  },
): Promise<void> {
  const home = allowPlainCopy ? undefined : await localHomeOf(tree);
  if (home === undefined) return;
  const hasPath = async (): Promise<boolean> =>
    path !== undefined && await ignoreErrno(["ENOENT", "ENOTDIR"], tree.stat(path)) !== undefined;
  if (!await makesPlainCopy(folder, `${home}/volumes/${volume}`, hasPath)) return;
  const reason = visible(plainCopyText(folder, home));
  if (!ui.canAsk) {
    throw new Exit(
      "failed",
      `${reason}. To accept the plain copy: ${visible(ui.commandWith("--allow-plain-copy"))}`,
    );
  }
  if (!ui.saysYes(`${reason}.\nCopy the files without encryption?`)) {
    throw new Exit("interrupted", "Nothing was changed");
  }
}
