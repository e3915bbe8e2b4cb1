/** Keeps the time on boards that have no clock of their own. */
import { pause } from "../lib/async/pause.ts";
import { c } from "../os/libc/mod.ts";
import { statIfThere } from "../os/mod.ts";
import { CLOCK_FILE } from "./layout.ts";
import type { Network } from "./network/network.ts";
import { clockErrorMs } from "./network/sntp.ts";
import { log } from "./report.ts";

const HOUR_MS = 3_600_000;
const ERROR_MS_MAX = 1000;
const CLOCK_REALTIME = 0;

/** Only a clock that is older than the image counts as unset, so that one wrong date does not stick. */
export function restoreClock(builtMs: number): void {
  if (Date.now() < builtMs) {
    setClock(Math.max(builtMs, statIfThere(CLOCK_FILE)?.mtime?.getTime() ?? 0), "disk");
  }
}

export function saveClock(): void {
  try {
    Deno.utimeSync(CLOCK_FILE, new Date(), new Date());
  } catch { /* A read-only disk. */ }
}

/** Asks the time servers that DHCP names, every hour. */
export async function keepClock(network: Network): Promise<never> {
  await network.hasAddress;
  for (;; await pause(HOUR_MS)) {
    for (const server of network.timeServers) {
      const errorMs = await clockErrorMs(server);
      if (errorMs === undefined) continue;
      if (Math.abs(errorMs) > ERROR_MS_MAX) setClock(Date.now() - errorMs, `time server ${server}`);
      break;
    }
    saveClock();
  }
}

function setClock(timeMs: number, source: string): void {
  const whole = BigInt(Math.round(timeMs));
  c.clock_settime(CLOCK_REALTIME, BigInt64Array.of(whole / 1000n, whole % 1000n * 1_000_000n));
  log(`Set the clock to ${new Date().toISOString()}, from the ${source}`);
}
