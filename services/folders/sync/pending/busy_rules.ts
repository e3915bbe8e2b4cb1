/** Decides when a file that a program keeps writing is copied. */
import { BLOCK_BYTES } from "../entry.ts";

/** A file whose writes never pause is copied this often, unless that costs too much. */
export const PERIOD_MS = 30_000;
/** A file that a program has open is read when it has not changed for this long. */
export const REST_MS = 2000;
/** An open file stays marked as growing until it has not changed for this long, since an encoder or a download may pause. */
export const OPEN_REST_MS = 30_000;
/** A small file is read in an instant, so another try usually succeeds. */
const SMALL_FILE_TRIES = 3;
/** The copies of one file take at most this share of the time, and write at most this much on average. */
const TIME_SHARE = 1 / 10;
const WRITTEN_BYTES_PER_MS = 256;
const PAUSE_MS_MAX = 24 * 3600_000;
const FAILURE_PAUSE_MS_MAX = 3600_000;

export interface BusyFacts {
  readonly size: number;
  /** For how long the file has not changed. */
  readonly unchangedMs: number;
  /** The number of ordinary copies that a write has spoilt. */
  readonly spoiltCopies: number;
  /** Whether it has been read while it was busy, with or without success. */
  readonly wasTried: boolean;
  /** The time until its next copy is due. */
  readonly dueInMs: number;
}

export type BusyStep =
  /** The file is treated like any other: its copy is given up at the first write. */
  | { readonly kind: "ordinary" }
  /** The file is read although it changes, and checked afterwards. */
  | { readonly kind: "copy" }
  | { readonly kind: "wait"; readonly ms: number };

/** For a file that has changed while it was waiting for its copy. */
export function busyStep({ size, unchangedMs, spoiltCopies, wasTried, dueInMs }: BusyFacts): BusyStep {
  if (!wasTried && size <= BLOCK_BYTES && spoiltCopies < SMALL_FILE_TRIES) return { kind: "ordinary" };
  // The doubling ends as soon as it exceeds the pauses between the program's writes.
  const quietInMs = REST_MS * 2 ** Math.max(0, spoiltCopies - 1) - unchangedMs;
  if (quietInMs <= 0) return { kind: "ordinary" };
  if (dueInMs <= 0) return { kind: "copy" };
  if (!wasTried && spoiltCopies === 0) return { kind: "ordinary" };
  return { kind: "wait", ms: Math.min(quietInMs, dueInMs) };
}

export interface CopyCost {
  readonly tookMs: number;
  readonly writtenBytes: number;
  /** The number of copies in a row that have failed, this one included. */
  readonly failures: number;
}

/** The pause after a copy of a busy file. */
export function pauseAfter({ tookMs, writtenBytes, failures }: CopyCost): number {
  const afterFailure = Math.min(PERIOD_MS * 2 ** (failures - 1), FAILURE_PAUSE_MS_MAX);
  const forCost = Math.max(tookMs / TIME_SHARE, writtenBytes / WRITTEN_BYTES_PER_MS);
  return Math.min(Math.max(PERIOD_MS, afterFailure, forCost), PAUSE_MS_MAX);
}
