import { c, DISK_MAGICS, SYS } from "../../os/libc/mod.ts";
import type { Device } from "./inodes/device.ts";
import { stat } from "./libc/statx.ts";

/** A larger file is closed at once, as its space may be needed. In units of 512 bytes. */
const BLOCKS_MAX = 2048;
/** Bounds on the files that are not closed yet. */
const HELD = { filesMax: 64, blocksMax: 8 * BLOCKS_MAX };
/** Handing a call to a thread costs a third of a removal. So the files that follow a first one go in batches. */
const BATCH = { files: 8, ms: 2 };

/** The blocks of each file that waits for its batch, by descriptor. */
const batch = new Map<number, number>();
const held = { files: 0, blocks: 0 };
let timer: ReturnType<typeof setTimeout> | undefined;
let hasCloseRange = true;

/**
 * The blocks of the file of the last stat, which has just lost its last name, or 0 if `closeApart` may not close it. Not on
 * a network file system: NFS keeps an open file under another name, and its directory could not be removed.
 */
export function blocksToFreeApart({ magic }: Device): number {
  return stat.blocks <= BLOCKS_MAX && DISK_MAGICS.includes(magic) ? stat.blocks : 0;
}

/** The last close of a removed file frees its blocks, which may wait for the disk. So it is done on another thread. */
export function closeApart(fd: number, blocks: number): void {
  if (held.files >= HELD.filesMax || held.blocks + blocks > HELD.blocksMax) {
    c.close(fd);
    return;
  }
  held.files++;
  held.blocks += blocks;
  batch.set(fd, blocks);
  if (timer === undefined || batch.size >= BATCH.files) closeBatch();
}

function closeBatch(): void {
  clearTimeout(timer);
  timer = batch.size > 0 ? setTimeout(closeBatch, BATCH.ms).unref() : undefined;
  const fds = [...batch.keys()].sort((a, b) => a - b);
  for (let i = 0; i < fds.length; i++) {
    const first = fds[i];
    let blocks = batch.get(first)!;
    while (hasCloseRange && fds[i + 1] === fds[i] + 1) blocks += batch.get(fds[++i])!;
    void closeRange(first, fds[i], blocks);
  }
  batch.clear();
}

async function closeRange(first: number, last: number, blocks: number): Promise<void> {
  if (first === last) await c.closeInThread(first);
  else if (await c.closeRangeInThread(SYS.close_range, first, last, 0) < 0) {
    // close_range(2) ignores the errors of single files, so it has closed none.
    hasCloseRange = false;
    for (let fd = first; fd <= last; fd++) await c.closeInThread(fd);
  }
  held.files -= last - first + 1;
  held.blocks -= blocks;
}
