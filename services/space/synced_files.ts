import { Disk } from "../folders/sync/disk/disk.ts";
import type { IgnoreRules } from "../folders/sync/ignore/ignore_rules.ts";
import { rulesIn, syncthingRulesIn } from "../folders/sync/ignore/rule_files.ts";
import { Exclusions } from "../folders/sync/ignore/exclusions.ts";
import type { BackupSettings } from "../folders/sync/types.ts";
import { ignoreErrnoSync } from "../../os/mod.ts";
import { type LocalFile, localFiles, type NameFilter } from "./local_files.ts";

/** The files that a synced folder would send: none that is ignored, on another file system, or in the node's home. */
export function* syncedFiles(folder: string, home: string, backup?: BackupSettings): Generator<LocalFile> {
  using disk = ignoreErrnoSync(["ENOENT", "ENOTDIR", "EACCES"], () => new Disk(folder));
  if (disk === undefined) return;
  const { dev } = Deno.statSync(folder);
  const homes = [home, home.replace(/(\.encrypted)\/open\/home$/, "$1")].map((path) => Deno.statSync(path));
  const isForeign = (stat: Deno.FileInfo) =>
    stat.isDirectory &&
    (stat.dev !== dev || homes.some((one) => one.dev === stat.dev && one.ino === stat.ino));
  const exclusions = new Exclusions(backup);
  const filterOf = (
    rules: IgnoreRules | undefined,
    held: ReturnType<typeof syncthingRulesIn>,
    isCache = false,
  ): NameFilter => ({
    enter(dir, listed) {
      const names = new Set(listed);
      return filterOf(
        rulesIn(disk, dir, names, rules, exclusions),
        [...held, ...syncthingRulesIn(disk, dir, names)],
        exclusions.isCache(disk, dir),
      );
    },
    skips: (below, stat) =>
      isForeign(stat) || isCache || exclusions.patterns?.ignores(below, stat.isDirectory) ||
      rules?.ignores(below, stat.isDirectory) || held.some((one) => one.excludes(below)),
  });
  yield* localFiles(folder, filterOf(undefined, []));
}
