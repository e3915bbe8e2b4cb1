/** Chooses the heavy suites of the short tier. */
import { createHash } from "node:crypto";
import type { History } from "./history.ts";
import { watchedBy } from "./suites.ts";
import { cpuSecOf } from "./times.ts";

/** A large change touches every suite's folders. The rest of the time is for the rotation, so that it goes on even then. */
const CHANGED_PART = 0.75;
/** A longer suite would take most of the time for the rotation, so only `--all` runs it. */
export const ROTATED_CPU_SEC_MAX = 90;
/** These download many packages, or start proxies and a browser, so only `--all` runs them too. */
const ONLY_WITH_ALL = ["tests/page/getting_in_test.ts", "tests/hosting/packages_test.ts"];

export function isRotated(file: string): boolean {
  return cpuSecOf(file) <= ROTATED_CPU_SEC_MAX && !ONLY_WITH_ALL.includes(file);
}

/**
 * The files that fit into so much processor time, the most urgent first: tests that were changed, then those whose folders were,
 * then any. Each commit shuffles them anew.
 */
export function chooseHeavy(
  files: readonly string[],
  { commit, changed }: History,
  cpuSec: number,
): string[] {
  const lots = new Map(files.map((file) => [file, lot(commit, file)]));
  const shuffled = files.filter(isRotated).toSorted((a, b) => lots.get(a)! - lots.get(b)!);
  const hasChanged = (place: string) => changed.some((path) => path.startsWith(place));
  const chosen = new Set<string>();
  let usedSec = 0;
  const take = (candidates: readonly string[], cpuSecMax: number) => {
    for (const file of candidates) {
      if (chosen.has(file) || usedSec + cpuSecOf(file) > cpuSecMax) continue;
      chosen.add(file);
      usedSec += cpuSecOf(file);
    }
  };
  take(shuffled.filter(hasChanged), cpuSec * CHANGED_PART);
  take(shuffled.filter((file) => watchedBy(file).some(hasChanged)), cpuSec * CHANGED_PART);
  take(shuffled, cpuSec);
  return [...chosen];
}

/** A number that depends on the commit and the name, and on nothing else. */
export function lot(commit: string, name: string): number {
  return createHash("sha256").update(`${commit} ${name}`).digest().readUInt32BE();
}
