/** Chooses the tests of `./lux9 test`. The choice depends only on the recorded times, so every machine runs the same. */
import { isLight, ROUND_TRIPS } from "./suites.ts";
import { QUICK_CPU_SEC } from "./tiers.ts";
import { cpuSecOf } from "./times.ts";

/** The round trips, and then as many light tests as fit, the cheapest first. */
export function chooseQuick(tests: readonly string[]): string[] {
  const chosen = new Set(tests.filter((file) => ROUND_TRIPS.includes(file)));
  let usedSec = [...chosen].reduce((sum, file) => sum + cpuSecOf(file), 0);
  const light = tests.filter((file) => !chosen.has(file) && isLight(file));
  for (const file of light.sort((a, b) => cpuSecOf(a) - cpuSecOf(b))) {
    usedSec += cpuSecOf(file);
    if (usedSec > QUICK_CPU_SEC) break;
    chosen.add(file);
  }
  return tests.filter((file) => chosen.has(file));
}
