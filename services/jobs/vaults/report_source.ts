import type { Tree } from "../../../9p/mod.ts";
import { ignoredByInnerText } from "../../folders/texts/ignored_by_inner_text.ts";
import type { Survey } from "../../folders/survey_folder.ts";
import { foldersOf } from "../folders/folder_files.ts";
import { fullDiskAdvice } from "../folders/full_disk_watch.ts";
import { amountOf, noteLines } from "../folders/sync_folder.ts";
import { THIN_PRICE } from "../folders/thin.ts";
import { realFolder } from "../../../servers/host/mounts/mount_table.ts";
import { counted } from "../../../lib/text/counted.ts";
import { visible } from "../../../lib/text/escape.ts";
import type { Source } from "./find_source.ts";
import type { FrontEnd } from "../front_end.ts";

const SHOWN_MAX = 10;

/** The last lines of `lux9 vault add FOLDER`: the folder, its files, and all that the backup does not cover. */
export async function reportSource(
  ui: FrontEnd,
  tree: Tree,
  { named, entry, top }: Source,
  { vault, isComplete, json }: { vault: string; isComplete: boolean; json?: boolean },
): Promise<void> {
  const row = top && (await foldersOf(tree)).find(({ folder }) => folder === top);
  if (!row) return;
  for (const names of row.ignoredByInner ?? []) {
    const { text, command } = ignoredByInnerText(row.folder, vault, names);
    ui.warn(visible(`Not backed up: ${text}. To include them: ${command}`));
  }
  if (!named) return;
  const { folder, survey } = named;
  for (const text of [row.notice, row.ignoreWarning, await fullDiskAdvice(tree, row)]) {
    if (text !== undefined) ui.warn(visible(text));
  }
  if (json) return noteLines(row.problems).forEach((line) => ui.warn(line));
  if (entry?.thin) ui.print(`The folder is thin. ${THIN_PRICE}`);
  // The same path needs no look at its disk, which may hang.
  const amount = amountOf(row.folder === folder || realFolder(row.folder) === folder ? row : survey);
  ui.print(
    visible(
      isComplete
        ? `Backed up ${folder}: ${amount}`
        : `The backup of ${folder} is incomplete. The node has read ${amount}`,
    ),
  );
  const surveyed = new Set(survey.leftOut.map(({ path }) => path));
  const { count, first } = row.problems;
  printLeftOut(ui, [...survey.leftOut, ...first.filter(({ path }) => !surveyed.has(path))]);
  if (count > first.length) ui.print(`Not covered: ${count - first.length} more names with problems`);
  const files = row.linkedFolders?.filter(({ isFile }) => isFile) ?? [];
  const linkedFiles = files.map(({ path, target }) => ({
    path: `${path} -> ${target}`,
    reason: "only the symlink is stored",
  }));
  printLeftOut(ui, linkedFiles);
  for (const text of linksOutsideTexts(survey)) ui.print(visible(`Not covered: ${text}`));
}

/** Names the first folders that a user may believe to be backed up, because the folder has symlinks to them. */
export function linksOutsideTexts({ linksOutside: { count, first } }: Survey): string[] {
  const texts = first.slice(0, SHOWN_MAX).map(({ path, target }) =>
    `${target} (outside the backup, which stores only the symlink ${path})`
  );
  if (count > SHOWN_MAX) texts.push(`the folders behind ${counted(count - SHOWN_MAX, "more symlink")}`);
  return texts;
}

/** One line for each reason, so that many excluded names cannot hide a mount. */
function printLeftOut(ui: FrontEnd, leftOut: Survey["leftOut"]): void {
  for (const [reason, all] of Map.groupBy(leftOut, ({ reason }) => reason)) {
    const paths = all.slice(0, SHOWN_MAX).map(({ path }) => path).join(", ");
    const more = all.length > SHOWN_MAX ? ` and ${all.length - SHOWN_MAX} more` : "";
    ui.print(visible(`Not covered: ${paths}${more} (${reason})`));
  }
}
