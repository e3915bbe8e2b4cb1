import { pause } from "../async/pause.ts";

/** The machine's clock, for code that takes one as an argument. After an abort, `sleep` throws the signal's reason. */
export function realClock(signal: AbortSignal): { nowMs(): number; sleep(ms: number): Promise<void> } {
  return {
    nowMs: () => performance.now(),
    sleep: (ms) => pause(ms, signal).then(() => signal.throwIfAborted()),
  };
}
