/** Milliseconds since the machine started. Unlike the timers' clock it goes on while the machine sleeps. */
export function uptimeMs(): number {
  return parseFloat(Deno.readTextFileSync("/proc/uptime")) * 1000;
}
