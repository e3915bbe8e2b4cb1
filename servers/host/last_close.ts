import { c, DISK_MAGICS } from "../../os/libc/mod.ts";
import type { Device } from "./inodes/device.ts";
import { stat } from "./libc/statx.ts";

/** A larger file is closed at once, as its space may be needed. In units of 512 bytes. */
const BLOCKS_MAX = 2048;
const UNDER_WAY_MAX = 8;

let underWay = 0;

/**
 * Whether the file of the last stat, which has just lost its last name, may be closed by `closeApart`. Not on
 * a network file system: NFS keeps an open file under another name, and its directory could not be removed.
 */
export function mayCloseApart({ magic }: Device): boolean {
  return stat.blocks > 0 && stat.blocks <= BLOCKS_MAX && DISK_MAGICS.includes(magic);
}

/** The last close of a removed file frees its blocks, which may wait for the disk. So it is done on another thread. */
export function closeApart(fd: number): void {
  if (underWay >= UNDER_WAY_MAX) return void c.close(fd);
  underWay++;
  c.closeInThread(fd).then(() => underWay--);
}
