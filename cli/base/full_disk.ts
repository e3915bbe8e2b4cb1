import { Errno, errnoOf, joinPath, NineError, reasonOf } from "../../os/mod.ts";
import { note, shellWord, visible } from "./output.ts";

let isAdvised = false;

/** Where a copy goes. */
export interface CopyTarget {
  readonly path: string;
  /** It is a path of this machine, and not of a tree. */
  readonly isLocal: boolean;
}

/** Prints advice on ENOSPC once, unless the message has some. A 9P reply carries only the errno. */
export function adviseIfFull(thrown: unknown, target?: CopyTarget): void {
  const advice = !isAdvised && fullDiskAdvice(thrown, target);
  if (!advice) return;
  isAdvised = true;
  note(visible(advice));
}

export function fullDiskAdvice(thrown: unknown, target?: CopyTarget): string | undefined {
  if (errnoOf(thrown) !== Errno.ENOSPC || reasonOf(thrown).includes("lux9 ")) return undefined;
  if (target?.isLocal) {
    const folder = shellWord(joinPath(target.path, ".."));
    return `The target's disk is full: free space there, or choose another. See df -h ${folder}`;
  }
  const node = /^\/n\/([^/]+)\//.exec(target?.path ?? "")?.[1];
  if (node !== undefined) {
    return `The target's disk on ${node} is full: free space on that machine, or choose another target`;
  }
  // This process's own write has failed, or the message names another cause, such as a vault's disk.
  if (!(thrown instanceof NineError) || !/no space left|volume/i.test(thrown.message)) return undefined;
  return "If a volume's disk is full: lux9 advise says what frees space, such as lux9 folder add FOLDER --thin for a synced folder, or lux9 volume purge PATH for history. For a served folder, free space on its own disk";
}
