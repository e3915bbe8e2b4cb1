import { openLibc } from "../../os/libc/mod.ts";

/** V8 collects the garbage of an idle process after some 8 s. */
const PERIOD_MS = 10_000;

/** Bound now, as the permission for FFI ends before the server's module is imported. No other module can reach the symbol. */
const libc = openLibc(["malloc_trim"]);

/** Returns the memory that compiling or a burst of requests has left with malloc: now, and regularly from now on. */
export function keepHeapTrimmed(): void {
  const trim = () => libc.symbols.malloc_trim(0n);
  trim();
  Deno.unrefTimer(setInterval(trim, PERIOD_MS));
}
