/** When a vault's objects are read back. The rules are pure, and go by the wall clock, which also runs while a laptop sleeps. */
import type { ScrubProgress } from "../head/mod.ts";

export const MONTH_MS = 30 * 86_400_000;
/** The first pass leaves the machine to the first backup and the work that follows it. */
export const FIRST_PASS_MS = 10 * 60_000;
/** The monthly budget of a backup on another node or in a bucket. */
export const REMOTE_BYTES_MAX = 10e9;

export function isScrubDue({ dueMs, refused }: ScrubProgress, nowMs: number): boolean {
  // Each step would download the same objects, and end at the same one.
  if (refused) return false;
  // No step is put off by more than a month, unless the clock was wrong then.
  return dueMs <= nowMs || dueMs > nowMs + MONTH_MS;
}

export interface ScrubStep {
  readonly beganMs: number;
  readonly bytes: number;
  /** The last object that it has read. Undefined if it has completed the pass. */
  readonly after: string | undefined;
  readonly isRemote: boolean;
}

/** Each remote byte puts the next step off by its share of the month. Budget that went unused is kept for up to a month. */
export function afterStep(before: ScrubProgress, step: ScrubStep): ScrubProgress {
  const { beganMs, bytes, after, isRemote } = step;
  const unusedSinceMs = Math.min(beganMs, Math.max(before.dueMs, beganMs - MONTH_MS));
  const dueMs = unusedSinceMs + (isRemote ? Math.ceil(bytes / REMOTE_BYTES_MAX * MONTH_MS) : 0);
  const passBeganMs = Math.min(before.pass?.beganMs ?? beganMs, beganMs);
  if (after !== undefined) return { dueMs, readMs: before.readMs, pass: { beganMs: passBeganMs, after } };
  return { dueMs: Math.max(dueMs, passBeganMs + MONTH_MS), readMs: passBeganMs };
}

/** The progress after a command that began at that time has read every object. */
export function afterFullRead(beganMs: number): ScrubProgress {
  return { dueMs: beganMs + MONTH_MS, readMs: beganMs };
}

/** Names are random, so the last one tells how far the pass is. */
export function percentRead({ pass }: ScrubProgress): number | undefined {
  return pass && Math.floor(parseInt(pass.after.padEnd(4, "0").slice(0, 4), 16) / 0x10000 * 100);
}
