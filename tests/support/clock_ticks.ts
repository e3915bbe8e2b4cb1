/** Waits for the wall clock, so that what a test does next gets a later timestamp than all that it did before. */
import { eventually } from "./slowness.ts";

export function nextSecond(): Promise<void> {
  const nextMs = (Math.floor(Date.now() / 1000) + 1) * 1000;
  return eventually(() => Date.now() >= nextMs);
}

export function nextMillisecond(): Promise<void> {
  const nowMs = Date.now();
  return eventually(() => Date.now() > nowMs);
}
