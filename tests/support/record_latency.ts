/**
 * Passes a time to `./lux9 task bench latency`, which runs the calling test for its load, and has the limit for `name`.
 * Does nothing in other runs, so that no test fails on a slow machine.
 */
export function recordLatency(name: string, ms: number): void {
  const file = Deno.env.get("LUX9_LATENCIES");
  if (file) Deno.writeTextFileSync(file, `${JSON.stringify({ name, ms })}\n`, { append: true });
}
