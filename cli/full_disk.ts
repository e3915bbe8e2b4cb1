import { Errno, errnoOf, reasonOf } from "../os/mod.ts";
import { note } from "./output.ts";

let isAdvised = false;

/** Says once what helps against ENOSPC, unless its message does: a reply of 9P carries only the number. */
export function adviseIfFull(thrown: unknown): void {
  if (isAdvised || errnoOf(thrown) !== Errno.ENOSPC || reasonOf(thrown).includes("lux9 ")) return;
  isAdvised = true;
  note(
    "If a volume's disk is full: lux9 du shows what history takes, and lux9 volume purge PATH or lux9 volume gc NAME frees space",
  );
}
