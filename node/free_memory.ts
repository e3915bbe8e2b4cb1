import process from "node:process";
import { collectGarbage } from "../lib/collect_garbage.ts";
import { c } from "../os/libc/mod.ts";

/** mallopt(3) */
const M_TRIM_THRESHOLD = -1;
const M_MMAP_THRESHOLD = -3;
/** Buffers get pages of their own from this size on. Frames, blocks and a vault's packs are smaller, and reuse their memory. */
const OWN_PAGES_BYTES = 6 * 1024 * 1024;
const LOOK_MS = 5000;
/** A node that uses more processor time than this between two looks is busy. */
const BUSY_MS = 250;

/**
 * Makes libc give the memory of freed buffers back to the system. On its own it learns to keep it: after a thousand clients
 * with 8 MiB each, an idle node would go on holding hundreds of megabytes.
 *
 * Only the largest buffers go back at once, since each fresh page costs a fault. The rest follows when the work is over.
 */
export function returnLargeBuffers(): void {
  c.mallopt(M_MMAP_THRESHOLD, OWN_PAGES_BYTES);
  // That also fixes this bound, at 128 KiB: each frame of a transfer would get fresh pages.
  c.mallopt(M_TRIM_THRESHOLD, 2 * OWN_PAGES_BYTES);
  let lookedMs = 0;
  let trimmedMs = 0;
  setInterval(() => {
    const { user, system } = process.cpuUsage();
    const usedMs = (user + system) / 1000;
    if (usedMs - lookedMs <= BUSY_MS && usedMs - trimmedMs > BUSY_MS) {
      trimmedMs = usedMs;
      void c.mallocTrimInThread(0n);
    }
    lookedMs = usedMs;
  }, LOOK_MS).unref();
}

/** A Worker's memory is freed only some time after it has exited. */
const ENDED_MS = 1000;

/** Returns to the system the memory that an exited Worker and its requests have left. */
export function returnMemory(): void {
  setTimeout(collectGarbage, ENDED_MS);
}
