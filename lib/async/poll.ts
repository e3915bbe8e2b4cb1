import { pause } from "./pause.ts";

export interface PollTimes {
  /** The first attempt that ends after this time is the last. No attempt is interrupted. */
  readonly timeoutMs: number;
  /** The pause between two attempts. */
  readonly intervalMs: number;
}

/** Reads a value until `isDone` accepts it, by default until it is truthy. After the timeout, returns the last value. */
export async function pollUntil<T>(
  { timeoutMs, intervalMs }: PollTimes,
  read: () => T | Promise<T>,
  isDone: (value: T) => boolean = Boolean,
): Promise<T> {
  const deadlineMs = performance.now() + timeoutMs;
  while (true) {
    const value = await read();
    if (isDone(value) || performance.now() >= deadlineMs) return value;
    await pause(intervalMs);
  }
}

/** Repeats an attempt while it fails with a temporary error. After the timeout, throws the last error. */
export async function retry<T>(
  times: PollTimes,
  attempt: () => Promise<T>,
  isTemporary: (thrown: unknown) => boolean = () => true,
): Promise<T> {
  const [outcome] = await pollUntil(
    times,
    () => Promise.allSettled([attempt()]),
    ([outcome]) => outcome.status === "fulfilled" || !isTemporary(outcome.reason),
  );
  if (outcome.status === "rejected") throw outcome.reason;
  return outcome.value;
}
