import type { Outcome, RunOrder } from "../protocol/messages.ts";

/** The extra runs of an order end by this time, so that other callers get their turn. */
const TURN_MS = 100;

/** Runs an order, and then its extra runs until one fails, has notes, asks for the date, or is too long. The node sends the rest again. */
export function withExtraRuns(order: RunOrder, run: (order: RunOrder) => Outcome): Outcome {
  const endMs = performance.now() + TURN_MS;
  const outcome = run(order);
  if (!order.more || outcome.failure || !outcome.bytes) return outcome;
  const script = order.env.filter(([name]) => name === "LUX9_SCRIPT");
  let roomBytes = order.output.inlineBytesMax - outcome.bytes.length;
  outcome.more = [];
  for (const { stdin, seed, env } of order.more) {
    const leftMs = endMs - performance.now();
    if (leftMs < TURN_MS / 2) break;
    const limits = {
      ...order.limits,
      wallMs: Math.min(leftMs, order.limits.wallMs),
      outputBytes: Math.min(roomBytes, order.limits.outputBytes),
    };
    const { failure, bytes, stderr, asked, fuel, wallUs, memoryBytes } = run({
      ...order,
      stdin,
      seed,
      env: [...env, ...script],
      limits,
    });
    if (failure || !bytes || stderr.length > 0 || asked) break;
    roomBytes -= bytes.length;
    outcome.more.push({ bytes, fuel, wallUs, memoryBytes });
  }
  return outcome;
}
