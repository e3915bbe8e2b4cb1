import { Errno, errnoOf, reasonOf } from "../os/mod.ts";
import { note } from "./output.ts";

let isAdvised = false;

/** Prints advice on ENOSPC once, unless the message has some. A 9P reply carries only the errno. */
export function adviseIfFull(thrown: unknown): void {
  if (isAdvised || errnoOf(thrown) !== Errno.ENOSPC || reasonOf(thrown).includes("lux9 ")) return;
  isAdvised = true;
  note(
    "If a volume's disk is full: lux9 du shows what history takes, and lux9 volume purge PATH or lux9 volume gc NAME frees space",
  );
}
