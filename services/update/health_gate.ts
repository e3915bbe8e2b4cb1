import { pause } from "../../lib/async/pause.ts";
import { orAborted } from "../../lib/async/or_aborted.ts";
import { reasonOf } from "../../os/mod.ts";

const RETRY_MS = 1000;

/** Throws why it does not hold. Its name completes "it does not …". */
export interface Condition {
  readonly name: string;
  check(signal: AbortSignal): Promise<void>;
}

export interface GateOptions {
  readonly conditions: readonly Condition[];
  /** All conditions must hold before and after this time. */
  readonly soakMs: number;
  /** Aborted when the time is up. */
  readonly signal: AbortSignal;
  /** Called with what the gate waits for. */
  onWaiting(reason: string): void;
}

/** Resolves with nothing once the node is healthy, or with the reason why it was not when the time was up. */
export async function healthGate(
  { conditions, soakMs, signal, onWaiting }: GateOptions,
): Promise<string | undefined> {
  let failure: string | undefined;
  let failedCondition: string | undefined;

  async function holds(): Promise<boolean> {
    for (const { name, check } of conditions) {
      try {
        await orAborted(check(signal), signal);
      } catch (thrown) {
        // An earlier attempt that ended by itself says more than the timeout.
        if (!signal.aborted) onWaiting(failure = `it does not ${name}: ${reasonOf(thrown)}`);
        else if (failedCondition !== name) failure = `it does not ${name} in time`;
        failedCondition = name;
        return false;
      }
    }
    return true;
  }

  while (!signal.aborted) {
    if (await holds()) {
      onWaiting(`it must stay healthy for ${soakMs / 1000} s`);
      await pause(soakMs, signal);
      if (signal.aborted) break;
      if (await holds()) return undefined;
    }
    await pause(RETRY_MS, signal);
  }
  return failure ?? "it was not healthy in time";
}
