import { shellWord } from "../../../lib/text/shell_word.ts";
import type { FolderRow } from "../settings.ts";

/** A report for each recent save in a folder that has undone an incoming edit. */
export function undoneEditReports(
  { folder, undoneEdits = [] }: FolderRow,
): { file: string; text: string; command: string }[] {
  return undoneEdits.map(({ path, version, time }) => {
    const file = `${folder}/${path}`;
    return {
      file,
      text:
        `A save on ${
          time.slice(0, 10)
        } undid an edit that had arrived from elsewhere, perhaps because the editor had not reloaded the file. ` +
        "History keeps the overwritten version for a month. To get it beside the file, add --to NEW to the restore. " +
        `This warning lasts a week, or until you run lux9 folder confirm ${shellWord(folder)}`,
      command: `lux9 restore ${shellWord(file)} @${version}`,
    };
  });
}
