/** Chooses the tests of `./lux9 test`. The choice depends only on committed files, so every machine runs the same. */
import { PROGRAM_ROOT } from "../../os/mod.ts";
import { isSlow, QUICK_CPU_SEC } from "./tiers.ts";
import { cpuSecOf } from "./times.ts";

/** Begins the line by which a file says that it makes a real round trip through a part of the design. */
const ROUND_TRIP = /^\/\/ The quick tier's round trip/m;

/** The round trips, and then as many other tests as fit, the cheapest first. */
export function chooseQuick(tests: readonly string[], isRoundTrip = saysRoundTrip): string[] {
  const chosen = new Set(tests.filter(isRoundTrip));
  let usedSec = [...chosen].reduce((sum, file) => sum + cpuSecOf(file), 0);
  const others = tests.filter((file) => !chosen.has(file) && !isSlow(file));
  for (const file of others.sort((a, b) => cpuSecOf(a) - cpuSecOf(b))) {
    usedSec += cpuSecOf(file);
    if (usedSec > QUICK_CPU_SEC) break;
    chosen.add(file);
  }
  return tests.filter((file) => chosen.has(file));
}

export function saysRoundTrip(file: string): boolean {
  return ROUND_TRIP.test(Deno.readTextFileSync(`${PROGRAM_ROOT}/${file}`));
}
