/** General helpers that releases have exported from mod.ts. They stay for users; our own code imports them from their files. */
export { ageMs, GRAIN_MS, isRacy } from "../lib/time/clock_grain.ts";
export { concatenate } from "../lib/concatenate.ts";
export { escapeJson, escapeLines, escapeText } from "../lib/text/escape.ts";
export { evictOldest } from "../lib/evict_oldest.ts";
export { ioBuffer } from "../lib/io/io_buffer.ts";
export { nap } from "../lib/async/nap.ts";
export { orAborted } from "../lib/async/or_aborted.ts";
export { mapConcurrently, Slots } from "../lib/async/slots.ts";
export { TimeBudget } from "../lib/time/time_budget.ts";
export { Slice, turns } from "../lib/async/turns.ts";
export { wallTime } from "../lib/time/wall_clock.ts";
export { endpointOf, isAtEndpoint } from "../os/libc/mod.ts";
