import { Exit } from "../base/exit.ts";
import { note, visible } from "../base/output.ts";
import { counted } from "../../lib/text/counted.ts";

/** Names the files of a thin folder that a restore has left out, and returns the command's failure. */
export function lostFilesFailure(paths: readonly string[]): Exit {
  for (const path of paths) note(visible(`Not restored: ${path}`));
  return new Exit(
    "failed",
    `The folder is thin, and no connected node or vault has ${counted(paths.length, "large file")} of it. ` +
      "If one that is away has them, connect it and run this command again",
  );
}
