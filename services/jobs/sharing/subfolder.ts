/** `lux9 subscribe VOLUME/SUBFOLDER`. */
import type { Tree } from "../../../9p/mod.ts";
import { askSize, type SizeQuestion } from "../../space/volume_size.ts";
import { Exit } from "../../../os/mod.ts";
import { shellWord } from "../../../lib/text/shell_word.ts";
import { visible } from "../../../lib/text/escape.ts";

/** `inside` is the path from the volume's root, which is `/` for the whole volume. */
export function splitSubfolder(
  typed: string,
  { sync, merge }: { sync?: string; merge?: boolean },
): { volume: string; inside: string } {
  const [volume, ...rest] = typed.split("/");
  const names = rest.filter((name) => name !== "" && name !== ".");
  if (volume === "") return { volume: typed, inside: "/" };
  if (names.includes("..")) throw new Exit("usage", `${visible(typed)}: write the subfolder without ..`);
  if (names.length > 0 && (sync === undefined || merge)) {
    throw new Exit(
      "usage",
      visible(
        `A subfolder can only be synced with a folder, and not merged: lux9 subscribe ${
          shellWord(typed)
        } --sync DIR`,
      ),
    );
  }
  return { volume, inside: `/${names.join("/")}` };
}

/** Syncing would create a mistyped subfolder on all nodes. */
export async function checkSubfolder(tree: Tree, question: SizeQuestion): Promise<void> {
  const { volume, path } = question;
  if (path === "/" || (await askSize(tree, question))?.isDirectory !== false) return;
  throw new Exit(
    "failed",
    visible(
      `The volume ${volume} has no folder ${path.slice(1)}. To list its folders, run lux9 ls ${
        shellWord(`/vol/${volume}`)
      } on a node that has it`,
    ),
  );
}
