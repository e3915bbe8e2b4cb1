import type { Outcome, RunOrder } from "../protocol/messages.ts";

/** No extra run of an order begins after this time, so that other callers get their turn. */
const TURN_MS = 100;

/** Runs an order, and then its extra runs until one fails, or the turn or the room for outputs is used up. The node sends the rest again. */
export function withExtraRuns(order: RunOrder, run: (order: RunOrder) => Outcome): Outcome {
  const endMs = performance.now() + TURN_MS;
  const outcome = run(order);
  if (!order.more || outcome.failure || !outcome.bytes) return outcome;
  const script = order.env.filter(([name]) => name === "LUX9_SCRIPT");
  const limits = {
    ...order.limits,
    outputBytes: Math.min(order.output.inlineBytesMax, order.limits.outputBytes),
  };
  let roomBytes = order.output.inlineBytesMax - outcome.bytes.length - outcome.stderr.length;
  outcome.more = [];
  for (const { stdin, seed, env } of order.more) {
    if (roomBytes <= 0 || performance.now() >= endMs) break;
    const { failure, bytes, stderr, asked, hasReadAll, fuel, wallUs, memoryBytes } = run({
      ...order,
      stdin,
      seed,
      env: [...env, ...script],
      limits,
    });
    if (failure || !bytes) return { ...outcome, hasNextFailed: true };
    roomBytes -= bytes.length + stderr.length;
    outcome.more.push({ bytes, stderr, asked, hasReadAll, fuel, wallUs, memoryBytes });
  }
  return outcome;
}
