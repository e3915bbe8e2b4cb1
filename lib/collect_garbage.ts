import { setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";
import { c } from "../os/libc/mod.ts";

/** A larger heap is left to V8: the pause would be too long. Garbage counts too, and a mesh node has 30 MiB without any. */
const HEAP_BYTES_MAX = 56 * 1024 * 1024;

let gc: (() => void) | undefined;

/** Collects this isolate's garbage, and returns the free pages to the system. V8 does neither while an isolate is idle. */
export function collectGarbage(): void {
  if (Deno.memoryUsage().heapUsed <= HEAP_BYTES_MAX) {
    setFlagsFromString("--expose-gc");
    (gc ??= runInNewContext("gc"))!();
  }
  c.malloc_trim(0n);
}
