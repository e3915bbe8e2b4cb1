/** Saves the intact chunks of a damaged file, under a name that cannot be taken for the file's own. */
import type { CopySide } from "../../../9p/client/copy/side.ts";
import { Errno, errnoOf, ignoreErrno, NineError } from "../../../os/mod.ts";
import type { Entry } from "../archive/entry.ts";
import { ContentsLost, contentsOf, descriptorOf } from "./file_contents.ts";
import { PART_MODE } from "./packs/mod.ts";
import { DAMAGED_SUFFIX, partName } from "./part_name.ts";
import type { RestorePoints } from "./restore_points.ts";

const RANGES_SHOWN_MAX = 100;

/** The first and the last of some lost bytes. */
type Range = [first: number, last: number];

/** Writes what is left of the file beside `target`. Returns the file's failure, which names the lost bytes. */
export async function salvage(
  points: RestorePoints,
  entry: Entry,
  { side, target, signal }: { side: CopySide; target: string; signal: AbortSignal },
): Promise<NineError> {
  const lost = new ContentsLost();
  const { id, depth, size } = descriptorOf(entry);
  if (depth === 0 || !id || !await points.chunk(id)) return lost;
  const ranges: Range[] = [];
  const source = contentsOf(points, entry, (at, count) => {
    const before = ranges.at(-1);
    if (before?.[1] === at - 1) before[1] += count;
    else ranges.push([at, at + count - 1]);
  });
  const part = partName(target);
  try {
    {
      await using file = await side.create(part, PART_MODE);
      await file.write(source, { size, isSparse: true, signal, onWritten() {} });
    }
    if (ranges.length === 0) {
      return new NineError("EIO", "One read of the vault failed: run the restore again");
    }
    if (ranges[0][0] === 0 && ranges[0][1] === size - 1) return lost;
    const outcome = await giveName(side, part, target);
    return new NineError(
      "EIO",
      `${lost.message}. The bytes ${rangesText(ranges)} of ${size} are lost. ${outcome}`,
    );
  } finally {
    await ignoreErrno(["ENOENT"], side.remove(part));
  }
}

/** The user may have begun to mend the copy of an earlier restore, so that stays. */
async function giveName(side: CopySide, part: string, target: string): Promise<string> {
  let name = target + DAMAGED_SUFFIX;
  const isTooLong = await side.stat(name).then(
    () => false,
    (thrown) => errnoOf(thrown) === Errno.ENAMETOOLONG,
  );
  if (isTooLong) name = part + DAMAGED_SUFFIX;
  if (await side.stat(name)) return `To get the rest, remove ${name} and run the restore again`;
  await side.rename(part, name);
  return `The rest is in ${name}, with zeros in their place`;
}

function rangesText(ranges: readonly Range[]): string {
  const shown = ranges.slice(0, RANGES_SHOWN_MAX).map((range) => range.join("-")).join(", ");
  const more = ranges.length - RANGES_SHOWN_MAX;
  return more > 0 ? `${shown} and ${more} more ranges` : shown;
}
