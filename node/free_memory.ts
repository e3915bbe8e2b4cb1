import { setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";
import { c } from "../os/libc/mod.ts";

/** mallopt(3) */
const M_MMAP_THRESHOLD = -3;
/** Large requests and replies get pages of their own from this size on, bytes. */
const OWN_PAGES_BYTES = 1024 * 1024;

/**
 * Makes libc give the memory of large buffers back to the system when they are freed. On its own it learns to keep
 * them: after a thousand clients with 8 MiB each, an idle node would go on holding hundreds of megabytes.
 */
export function returnLargeBuffers(): void {
  c.mallopt(M_MMAP_THRESHOLD, OWN_PAGES_BYTES);
}

/** A larger heap is left to V8: forcing a collection would take more than some 50 ms. */
const HEAP_BYTES_MAX = 32 * 1024 * 1024;
/** A Worker's memory is freed only some time after it has exited. */
const ENDED_MS = 1000;

/** Returns to the system the memory that an exited Worker and its requests have left. */
export function returnMemory(): void {
  setTimeout(() => {
    if (Deno.memoryUsage().heapUsed > HEAP_BYTES_MAX) return;
    setFlagsFromString("--expose-gc");
    runInNewContext("gc")();
    c.malloc_trim(0n);
  }, ENDED_MS);
}
