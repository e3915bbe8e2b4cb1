import { randomBytes } from "node:crypto";

/** The clock and randomness that a VolumeWriter uses. A simulation supplies its own. */
export interface ClockAndRandom {
  /** Seconds since 1970. */
  nowSec(): number;
  randomBytes(count: number): Uint8Array;
}

export const MACHINE: ClockAndRandom = {
  nowSec: () => Math.floor(Date.now() / 1000),
  randomBytes: (count) => new Uint8Array(randomBytes(count)),
};
