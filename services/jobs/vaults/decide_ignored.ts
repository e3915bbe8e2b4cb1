/** The ignore rules of a synced folder were written for sync. The user decides whether they hold for the backup around it too. */
import { relative } from "node:path";
import { addExclusions, type BackupExclusions } from "../../../lib/backup_exclusions.ts";
import { visible } from "../../../lib/text/escape.ts";
import { isWithin } from "../../../os/mod.ts";
import { readMounts, realFolder } from "../../../servers/host/mounts/mount_table.ts";
import { spellingIn } from "../../folders/spellings.ts";
import { realPathBeside } from "../../folders/real_path.ts";
import type { FolderEntry } from "../../folders/settings.ts";
import { surveyFolder } from "../../folders/survey_folder.ts";
import { patternsFromTop } from "../../folders/sync/ignore/ignore_rules.ts";
import type { FrontEnd } from "../front_end.ts";
import { type Known, type Source, type SourceOptions, withSettings } from "./find_source.ts";
import { confirmIgnored } from "../sharing/confirm_ignored.ts";

const SHOWN_MAX = 10;

/** The files that only the rules of synced folders keep out, and both ways to settle that. */
interface Undecided {
  readonly paths: string[];
  readonly includeIgnored: string[];
  readonly exclude: string[];
}

/**
 * Returns the source with the decision. A user is asked. For a script, a new backup includes the files, unless other machines
 * would get them. Otherwise they stay undecided, which fails the check.
 */
export function decideIgnored(ui: FrontEnd, source: Source, options: SourceOptions, known: Known): Source {
  const before = known.folders.find(({ folder }) => folder === source.top);
  const entry = source.entry ?? before;
  if (entry?.backup === undefined) return source;
  const { folder, backup } = entry;
  const canAsk = ui.canAsk && !options.dryRun && !options.json;
  if (before && options.twoWay && !before.backup?.twoWay && !options.includeIgnored && !options.dryRun) {
    confirmIgnored(ui, [before], "to accept that, name the folder, and repeat its --include-ignored");
  }
  const isNew = !options.takeOver && !known.vaults?.some(({ volume }) => volume === source.volume);
  const hasReaders = backup.twoWay || known.shared?.includes(source.volume);
  if (!canAsk && (!isNew || hasReaders)) return source;
  const { paths, includeIgnored, exclude } = findUndecided(entry, known);
  if (paths.length === 0) return source;
  const names = paths.slice(0, SHOWN_MAX).join(", ") + (paths.length > SHOWN_MAX ? " and more" : "");
  const facts = visible(`The ignore rules of a synced folder in ${folder} keep ${names} from being synced.`);
  // No, which is the answer of a careless user, neither loses files nor gives them away.
  const includes = hasReaders
    ? ui.saysYes(`${facts}\nBack them up, although the other machines that have this volume get them too?`)
    : !canAsk || !ui.saysYes(`${facts}\nLeave them out of the backup too?`);
  if (!canAsk && !options.json) ui.note(`${facts} The backup includes them: --exclude leaves them out`);
  // The user's own patterns come last, so that no negated rule takes one back.
  const decided: BackupExclusions = includes
    ? addExclusions(backup, { includeIgnored })
    : addExclusions({ exclude }, backup);
  return withSettings(source, entry, { ...backup, ...decided }, options, known);
}

function findUndecided({ folder, backup }: FolderEntry, { folders, home }: Known): Undecided {
  const top = realFolder(folder);
  const mounts = readMounts();
  const inner = folders.flatMap((one) => spellingIn(top, realPathBeside(one.folder, top), mounts) ?? [])
    .filter((path) => path !== top);
  // Of nested folders, the outermost one stands for all.
  const outermost = inner.filter((path) => !inner.some((other) => other !== path && isWithin(path, other)));
  const undecided: Undecided = { paths: [], includeIgnored: [], exclude: [] };
  for (const only of new Set(outermost.map((path) => relative(top, path)))) {
    const isInner = (dir: string): boolean => isWithin(`/${dir}`, `/${only}`);
    const count = undecided.paths.length;
    const patterns: string[] = [];
    surveyFolder(top, {
      home,
      backup,
      only,
      onRules(dir, text) {
        if (isInner(dir)) patterns.push(...patternsFromTop(text, dir));
      },
      onIgnored(path, dir) {
        if (isInner(dir)) undecided.paths.push(path);
      },
    });
    if (undecided.paths.length === count) continue;
    undecided.includeIgnored.push(only);
    undecided.exclude.push(...patterns);
  }
  return undecided;
}
