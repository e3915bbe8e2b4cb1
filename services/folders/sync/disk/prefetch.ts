import { c } from "../../../../os/libc/mod.ts";
import { BLOCK_BYTES } from "../entry.ts";
import type { Entry } from "../types.ts";
import type { Disk } from "./disk.ts";

const POSIX_FADV_WILLNEED = 3;
const FILES_MIN = 4;
const BYTES_MAX = 16 << 20;

/** Has the kernel begin to read small files. The engine reads one at a time, and would otherwise wait for the disk at each. */
export function prefetch(disk: Disk, names: readonly { path: string; folder?: Entry }[]): void {
  if (names.length < FILES_MIN) return;
  let bytes = 0;
  for (const { path, folder } of names) {
    if (folder?.kind !== "file" || folder.size > BLOCK_BYTES) continue;
    bytes += folder.size;
    if (bytes > BYTES_MAX) return;
    try {
      using file = disk.open(path);
      c.posix_fadvise(file.fd, 0, folder.size, POSIX_FADV_WILLNEED);
    } catch { /* The read reports it. */ }
  }
}
