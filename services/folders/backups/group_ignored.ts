import { relative } from "node:path";
import { isWithin } from "../../../os/mod.ts";
import { readMounts } from "../../../servers/host/mounts/mount_table.ts";
import { spellingIn } from "../spellings.ts";
import { SHOWN_NAMES_MAX } from "../sync/pending/ignored_below.ts";
import type { FolderRow } from "../settings.ts";
import type { IgnoredNames } from "../sync/mod.ts";

/** The status has one line for a folder, which names this many. */
const OWN_NAMES_MAX = 5;

/**
 * Groups the names that ignore files keep out of the folder `top`. For a backup folder, `synced` lists the synced folders, whose
 * rules were not written for the backup around them. All other rules are the folder's own. `top` and `synced` are real paths.
 */
export function groupIgnored(
  top: string,
  ignored: readonly IgnoredNames[],
  synced: readonly string[],
): Pick<FolderRow, "ignored" | "ignoredByInner"> {
  // Of nested folders, the outermost one stands for all.
  const mounts = ignored.length > 0 && synced.length > 0 ? readMounts() : [];
  const inner = synced.flatMap((one) => spellingIn(top, one, mounts) ?? []).filter((one) => one !== top)
    .sort();
  const groups = Map.groupBy(ignored, ({ dir }) => inner.find((one) => isWithin(`${top}/${dir}`, one)));
  const own = groups.get(undefined);
  const byInner = [...groups].flatMap(([folder, all]) =>
    folder === undefined ? [] : [{ dir: relative(top, folder), ...firstOf(all, SHOWN_NAMES_MAX) }]
  );
  return {
    ...own && { ignored: firstOf(own, OWN_NAMES_MAX) },
    ...byInner.length > 0 && { ignoredByInner: byInner },
  };
}

function firstOf(samples: readonly IgnoredNames[], count: number): Omit<IgnoredNames, "dir"> {
  const paths = samples.flatMap(({ paths }) => paths).sort();
  return {
    paths: paths.slice(0, count),
    hasMore: paths.length > count || samples.some(({ hasMore }) => hasMore),
  };
}
