import { shellWord } from "../../../lib/text/shell_word.ts";
import type { FolderEntry } from "../settings.ts";
import { addFlags } from "../sync/add_flags.ts";

/** A folder that a vault has stored, and that no longer sends to the vault's volume. */
export type LostFolder = Pick<FolderEntry, "folder" | "path" | "direction" | "thin">;

/** The commands that continue the backup of a lost folder, and that end it. */
export function lostFolderCommands(lost: LostFolder): { mend: string; retire: string } {
  const folder = shellWord(lost.folder);
  return {
    mend: `lux9 folder add ${folder} ${shellWord(lost.path)}${addFlags(lost)}`,
    retire: `lux9 folder retire ${folder}`,
  };
}

export function lostFolderText(lost: LostFolder): string {
  const { mend, retire } = lostFolderCommands(lost);
  return `The backup no longer gets the changes of ${lost.folder}. To continue it: ${mend}. To end it: ${retire}`;
}
