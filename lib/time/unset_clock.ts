/** No version of Lux9 ran before this time. */
const EARLIEST_MS = Date.UTC(2024, 0);

/** Whether a time comes from a clock that was never set, as on a board without a battery. */
export function isClockUnset(nowMs: number): boolean {
  return nowMs < EARLIEST_MS;
}
