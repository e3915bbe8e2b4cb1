import { relative } from "node:path";
import { isWithin } from "../../os/mod.ts";
import { SHOWN_NAMES_MAX } from "./sync/pending/ignored_below.ts";
import type { IgnoredNames } from "./sync/mod.ts";

/**
 * Groups the names that ignore files keep out of the backup folder `top` by the synced folder in it that has those files.
 * Other ignore files were written for the backup itself. `top` and `synced` are real paths.
 */
export function ignoredByInner(
  top: string,
  ignored: readonly IgnoredNames[],
  synced: readonly string[],
): IgnoredNames[] {
  // Of nested folders, the outermost one stands for all.
  const inner = synced.filter((one) => one !== top && isWithin(one, top)).sort();
  const groups = Map.groupBy(ignored, ({ dir }) => inner.find((one) => isWithin(`${top}/${dir}`, one)));
  return [...groups].flatMap(([folder, all]) => {
    if (folder === undefined) return [];
    const paths = all.flatMap(({ paths }) => paths).sort();
    return [{
      dir: relative(top, folder),
      paths: paths.slice(0, SHOWN_NAMES_MAX),
      hasMore: paths.length > SHOWN_NAMES_MAX || all.some(({ hasMore }) => hasMore),
    }];
  });
}
