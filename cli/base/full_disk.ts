import { Errno, errnoOf, joinPath, NineError, reasonOf } from "../../os/mod.ts";
import { note, shellWord, visible } from "./output.ts";

let isAdvised = false;

/** Prints advice on ENOSPC once, unless the message has some. A 9P reply carries only the errno. `local` is the target, if it is a path of this machine. */
export function adviseIfFull(thrown: unknown, local?: string): void {
  if (isAdvised || errnoOf(thrown) !== Errno.ENOSPC || reasonOf(thrown).includes("lux9 ")) return;
  isAdvised = true;
  if (local !== undefined) {
    return note(
      visible(
        `The target's disk is full: free space there, or choose another. See df -h ${
          shellWord(joinPath(local, ".."))
        }`,
      ),
    );
  }
  // This process's own write has failed, or the message names another cause, such as a vault's disk.
  if (!(thrown instanceof NineError) || !/no space left|volume/i.test(thrown.message)) return;
  note(
    "If a volume's disk is full: lux9 advise says what frees space, such as lux9 folder add FOLDER --thin for a synced folder, or lux9 volume purge PATH for history. For a served folder, free space on its own disk",
  );
}
