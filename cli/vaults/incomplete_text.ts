import { counted } from "../../lib/text/counted.ts";
import type { Point } from "../../services/vaults/head/mod.ts";
import type { IncompleteFile } from "../../services/vaults/points/mod.ts";
import { datedName, LATEST } from "../../services/vaults/points/point_names.ts";
import { momentText } from "../base/text/field_text.ts";

const NO_EARLIER = "No earlier restore point has a complete version under this name";
const MOUNTED_FAULTS: Record<IncompleteFile["kind"], string> = {
  lost: "cannot be read, as the vault lacks its contents",
  unfinished: "cannot be read, as a program was rewriting it, and only lux9 vault restore writes a torn copy",
  growing: "is unfinished",
};

/** For a file that a restore has given as it was read. */
export function unfinishedText({ path, kind, earlier }: IncompleteFile): string {
  const advice = earlier
    ? `Its last complete version is from ${timeOf(earlier.point)}: restore it with --at ${earlier.point.id}`
    : NO_EARLIER;
  const cause = kind === "growing"
    ? "it was still being written, so this may be only its beginning"
    : "a program was rewriting it while it was read";
  return `${path.slice(1)} is unfinished: ${cause}. ${advice}`;
}

/** For a file of which a restore has given the version of an earlier point. */
export function olderVersionText(path: string, point: Point): string {
  return `${path.slice(1)}: The vault lacks its latest contents, so this is its older version from ${
    timeOf(point)
  } (${point.id})`;
}

/** A mount cannot warn at a read, so it never shows an older version in a file's place. */
export function mountedText(volume: string, { path, kind, earlier }: IncompleteFile): string {
  const advice = earlier
    ? `Its last complete version is ${volume}/${datedName(earlier.point)}${path}`
    : NO_EARLIER;
  return `${volume}/${LATEST}${path} ${MOUNTED_FAULTS[kind]}. ${advice}`;
}

/** For a file that is torn in `count` points before the latest. */
export function tornEarlierText(volume: string, path: string, count: number): string {
  return `${path.slice(1)} cannot be read in ${counted(count, "earlier point")} of ${volume}, ` +
    "as a program was rewriting it. lux9 vault restore with --at names the last complete version, and writes the torn copy";
}

function timeOf({ timeMs }: Point): string {
  return momentText(new Date(timeMs).toISOString());
}
