/**
 * Up to volume format 5, wall-clock time bounded records. Lux9 no longer uses these bounds, but programs
 * import them.
 */

const WRITES_FIRST = 2 ** 40;
const WRITES_A_SECOND = 65_536;
const EPOCH_SEC = 1_600_000_000;

/**
 * How many seconds a record's time could be ahead of the receiver's clock.
 *
 * @deprecated Records are accepted whatever their time.
 */
export const FUTURE_SEC_MAX = 24 * 3600;

/**
 * The earliest time, in seconds since 1970, that a record with this Lamport clock could have.
 *
 * @deprecated `clockMax` bounds clocks now.
 */
export function earliestTime(clock: number): number {
  return clock <= WRITES_FIRST ? 0 : EPOCH_SEC + Math.ceil((clock - WRITES_FIRST) / WRITES_A_SECOND);
}
