/**
 * A status file, or one that a server generates, has the length 0. sendfile(2) and splice(2) go by the length, and so would copy
 * nothing. The programs that use them, such as the `cat` of uutils and Python's `shutil.copyfile`, call fstat(2) after their open.
 *
 * So an open for reading measures the contents that it has opened, and a stat gives that length while the file stays open.
 * The stat itself reads nothing, and streams and queues are never measured.
 */
import type { Fid } from "../../fid.ts";
import type { MaybePromise } from "../../file_server.ts";
import type { Request } from "../../request.ts";
import type { Session } from "../../session.ts";
import { inodes, type KernelInode } from "./kernel_inode.ts";
import { hasFixedContents } from "./split_reads.ts";

/** Most generated files fit into one read of this size. */
const FIRST_BYTES = 64 * 1024;
/** Ends the search in a file that says it is finite, but has no end. */
const LENGTH_MAX = 2 ** 50;

const lengths = new WeakMap<Fid, number>();

/** To be called for a file that was just opened for reading. */
export function measure(fid: Fid | undefined, request: Request): MaybePromise<void> {
  if (!fid?.isOpen || !inodes.get(fid)?.lacksLength) return;
  return hasFixedContents(fid, request).then(async (isFixed) => {
    if (isFixed) lengths.set(fid, await lengthOf(fid, request));
  }).catch(() => {
    // So the program reads the file, and reports the error.
    lengths.set(fid, 1);
  });
}

/** The length of the longest contents that are open on the inode. A shorter one ends with a short read, as on a disk. */
export function measuredLength({ fids }: Session, inode: KernelInode): number {
  let longest = 0;
  for (const number of inode.opens) {
    const fid = fids.get(number);
    if (fid && inodes.get(fid) === inode) longest = Math.max(longest, lengths.get(fid) ?? 0);
  }
  return longest;
}

/** Searches for the end by single bytes, so that a long file on another machine is not fetched twice. */
async function lengthOf({ node, handle }: Fid, request: Request): Promise<number> {
  async function countAt(offset: number, bytes: number): Promise<number> {
    const read = await request.session.server.read!(node, handle, offset, new Uint8Array(bytes), request);
    return typeof read === "number" ? read : read.length;
  }
  // The length lies between these two.
  let least = await countAt(0, FIRST_BYTES);
  let most = least;
  while (most > 0 && most < LENGTH_MAX && await countAt(most, 1) > 0) {
    least = most + 1;
    most *= 2;
  }
  while (least < most) {
    const middle = Math.floor((least + most) / 2);
    if (await countAt(middle, 1) > 0) least = middle + 1;
    else most = middle;
  }
  return least;
}
