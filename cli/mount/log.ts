import { escapeLines } from "../../lib/text/escape.ts";

/** Prints a message of a mount's daemon. */
export function log(message: string): void {
  try {
    Deno.stderr.writeSync(new TextEncoder().encode(`lux9: ${escapeLines(message)}\n`));
  } catch { /* In the background nobody reads it. */ }
}
