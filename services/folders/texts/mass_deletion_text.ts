import { counted } from "../../../lib/text/counted.ts";
import { shellWord } from "../../../lib/text/shell_word.ts";
import type { FolderRow } from "../settings.ts";

/** The report of a large deletion that a backup folder has recorded, if there was one. */
export function massDeletionText({ folder, massDeletion }: FolderRow): string | undefined {
  if (massDeletion === undefined) return undefined;
  const { files, time } = massDeletion;
  return `A large deletion removed at least ${counted(files, "file")} on ${time.slice(0, 10)}. ` +
    `Earlier restore points keep the files until they expire, and lux9 restore ${
      shellWord(folder)
    } brings them back. ` +
    `This warning lasts a week, or until you run lux9 folder confirm ${shellWord(folder)}`;
}
