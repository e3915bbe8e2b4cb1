/** Orders the suites that the short tier runs for as long as it has time. */
import { createHash } from "node:crypto";
import type { History } from "./history.ts";
import { pagesOf } from "./pages.ts";
import { isFeature, watchedBy } from "./suites.ts";
import { cpuSecOf } from "./times.ts";

/** A longer suite would take most of the time for the rotation, so only `--all` runs it. */
const ROTATED_CPU_SEC_MAX = 220;
/** These download many packages, or start proxies and a browser, so only `--all` runs them too. */
const ONLY_WITH_ALL = ["tests/page/getting_in_test.ts", "tests/hosting/packages_test.ts"];

/** How much more likely than others a suite is to get its turn. */
const WATCHING_WEIGHT = 8;
const FEATURE_WEIGHT = 4;

export function isRotated(file: string): boolean {
  return cpuSecOf(file) <= ROTATED_CPU_SEC_MAX && !ONLY_WITH_ALL.includes(file);
}

/** Whether a page of the manual that this test runs was changed. */
export function hasChangedPage(file: string, history: History): boolean {
  return pagesOf(file).some((place) => hasChanged(place, history));
}

/** Each commit draws a new order. It favours suites whose source was changed, and the tests of features. */
export function inTurns(files: readonly string[], history: History): string[] {
  const rankOf = (file: string) => {
    let rank = lot(history.commit, file);
    if (watchedBy(file).some((place) => hasChanged(place, history))) rank /= WATCHING_WEIGHT;
    if (isFeature(file)) rank /= FEATURE_WEIGHT;
    return rank;
  };
  const ranks = new Map(files.map((file) => [file, rankOf(file)]));
  return files.toSorted((a, b) => ranks.get(a)! - ranks.get(b)!);
}

function hasChanged(place: string, { changed }: History): boolean {
  return changed.some((path) => path.startsWith(place));
}

/** A number that depends on the commit and the name, and on nothing else. */
export function lot(commit: string, name: string): number {
  return createHash("sha256").update(`${commit} ${name}`).digest().readUInt32BE();
}
