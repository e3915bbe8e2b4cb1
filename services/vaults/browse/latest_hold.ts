import type { Item } from "./messages.ts";

/** A copy that pauses for longer may continue in a newer point. */
const HOLD_MS = 2000;
const STEPS_MAX = 4096;

/**
 * Keeps one client's `latest` at one restore point while that client works its way through it, so that a copy does not mix two
 * backups. Repeating a step does not count, or a program that polls a file would never see the next backup.
 */
export class LatestHold {
  #top: Item | undefined;
  #untilMs = 0;
  readonly #steps = new Set<string>();

  /** The top of the point, for as long as it is held. */
  held(nowMs: number): Item | undefined {
    return nowMs < this.#untilMs ? this.#top : undefined;
  }

  moveTo(top: Item | undefined): void {
    this.#top = top;
    this.#steps.clear();
  }

  /** `step` names a finished read or listing. */
  progress(step: string, nowMs: number): void {
    if (this.#steps.has(step)) return;
    if (this.#steps.size >= STEPS_MAX) this.#steps.clear();
    this.#steps.add(step);
    this.#untilMs = nowMs + HOLD_MS;
  }
}
