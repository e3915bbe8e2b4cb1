import { c, hasLibc } from "../../os/libc/mod.ts";

/** Enough for the runtime to fall asleep before it is over, µs. */
const NAP_US = 100;

/**
 * Leaves the event loop nothing to do for a moment. The runtime looks at its sockets when it falls asleep, and only every
 * 61st time as long as it has something to do: `setImmediate` leaves clients waiting, and so does a file operation that is
 * done before the runtime has come to rest (docs/design/runtime.md#pauses-in-long-work).
 */
export function nap(): Promise<unknown> {
  // A timer takes 1 to 2 ms, which are lost where nobody else has anything to do.
  return hasLibc() ? c.usleepInThread(NAP_US) : new Promise((wake) => setTimeout(wake, 0));
}
