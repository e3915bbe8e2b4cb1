/** A delay that doubles with each failure, from `firstMs` up to `lastMs`. */
export interface BackOff {
  readonly firstMs: number;
  readonly lastMs: number;
}

/**
 * The delay after `failures` failures in a row: 0 after none, `firstMs` after one, then doubled up to `lastMs`.
 *
 * `random`, from 0 to 1, picks a delay between half of that and all of it, so that clients that lost the same server do not all
 * return at once.
 */
export function backOffMs({ firstMs, lastMs }: BackOff, failures: number, random = 1): number {
  if (failures < 1) return 0;
  // The exponent is bounded because 0 * Infinity is NaN.
  return Math.min(firstMs * 2 ** Math.min(failures - 1, 64), lastMs) * (1 + random) / 2;
}
