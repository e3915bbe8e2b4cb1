import { collectGarbage } from "../lib/collect_garbage.ts";
import { c } from "../os/libc/mod.ts";

/** mallopt(3) */
const M_TRIM_THRESHOLD = -1;
const M_MMAP_THRESHOLD = -3;
/** Large requests and replies get pages of their own from this size on, bytes. */
const OWN_PAGES_BYTES = 1024 * 1024;

/**
 * Makes libc give the memory of large buffers back to the system when they are freed. On its own it learns to keep
 * them: after a thousand clients with 8 MiB each, an idle node would go on holding hundreds of megabytes.
 */
export function returnLargeBuffers(): void {
  c.mallopt(M_MMAP_THRESHOLD, OWN_PAGES_BYTES);
  // That also fixes this bound, at 128 KiB: each frame of a transfer would get fresh pages.
  c.mallopt(M_TRIM_THRESHOLD, 2 * OWN_PAGES_BYTES);
}

/** A Worker's memory is freed only some time after it has exited. */
const ENDED_MS = 1000;

/** Returns to the system the memory that an exited Worker and its requests have left. */
export function returnMemory(): void {
  setTimeout(collectGarbage, ENDED_MS);
}
