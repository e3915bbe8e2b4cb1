/**
 * 9pfuse drops the entries that a program's buffer has no room for, and musl's has 2,048 bytes. An empty read makes 9pfuse
 * pass on the entries so far, and it reads on when the program asks for more. So it gets one after each such buffer.
 */
import { bytesOfName } from "../../../name_bytes.ts";
import type { Fid } from "../../fid.ts";

/** The buffer also has to hold the entry "." of 24 bytes. */
const DIRENT_BYTES_MAX = 2048 - 24;
/** The open directories whose next read is the empty one. */
const pausing = new WeakSet<Fid>();

/** A function that counts one more name, and says whether all names so far fit into the buffer of getdents64(2). */
export function direntRoom(): (name: string) => boolean {
  let bytes = 0;
  return (name) => {
    // A header of 19 bytes, the name and its NUL, in multiples of 8.
    bytes += (19 + bytesOfName(name).length + 8) & ~7;
    return bytes <= DIRENT_BYTES_MAX;
  };
}

/** To be called after a reply with entries. */
export function notePage(fid: Fid): void {
  pausing.add(fid);
}

/** Whether this read of the directory is the empty one. */
export function takePause(fid: Fid, offset: number): boolean {
  return pausing.delete(fid) && offset !== 0;
}
