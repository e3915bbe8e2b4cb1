import type { Timestamp } from "../../9p/mod.ts";
import type { Random } from "../tree/testing/simulation.ts";
import type { Clock } from "./copies.ts";

const HOUR_SEC = 3600;
const YEAR_SEC = 365 * 24 * HOUR_SEC;

/** A random clock error in seconds: hours to decades ahead or behind, or a reset to 1970. */
export function wrongBy(random: Random): number {
  const since1970 = -(1_700_000_000 - random(HOUR_SEC));
  const most = [HOUR_SEC, 100 * HOUR_SEC, YEAR_SEC, 70 * YEAR_SEC][random(4)];
  return [1 + random(most), 1 + random(most), -random(Math.min(most, 20 * YEAR_SEC)), since1970][random(4)];
}

/** One replica's clock: the schedule's time plus a skew. */
export class SteppingClock implements Clock {
  #nsec = 0;
  #sec = 1_700_000_000;
  skewSec = 0;

  /** Advances the schedule's time. */
  step(sec: number): void {
    this.#sec += sec;
    this.#nsec = 0;
  }

  time(): Timestamp {
    return { sec: this.#sec + this.skewSec, nsec: this.#nsec };
  }

  tick(): Timestamp {
    const { sec, nsec } = this.time();
    this.#nsec++;
    return { sec, nsec };
  }
}
