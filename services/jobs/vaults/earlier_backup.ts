/** Which of the backups in a vault is a folder's earlier one. The decisions and their messages are pure. */
import { counted } from "../../../lib/text/counted.ts";
import { visible } from "../../../lib/text/escape.ts";
import { shellWord } from "../../../lib/text/shell_word.ts";
import { Exit } from "../../../os/mod.ts";
import type { FoundBackup, FoundBackups } from "../../vaults/mod.ts";
import { backupNameOf, earlierBackupNameOf } from "../folders/volume_name.ts";

const SHOWN_MAX = 10;
const CHANGE_BY_HAND =
  "To change that, first remove the folder with lux9 folder rm, and its present backup with lux9 vault rm --drop in each vault " +
  "(after restoring any deleted file or old version that only this backup has)";

/** The folder and the vault of a `lux9 vault add`. */
interface Pair {
  readonly folder: string;
  readonly vault: string;
}

/**
 * A vault knows no paths, so a backup is found by the folder's name. The host name decides only between namesakes, since a
 * reinstall often changes it. Exits unless exactly one backup fits.
 */
export function chooseBackup({ backups, unopened }: FoundBackups, { folder, vault }: Pair): FoundBackup {
  const named = namesakes(backups, folder);
  const fitting = named.length > 1 ? named.filter(({ isOfThisHostName }) => isOfThisHostName) : named;
  if (fitting.length === 1) return fitting[0];
  const byHand = `lux9 vault restore ID ${shellWord(vault)} --as NAME && ` +
    `lux9 folder add ${shellWord(folder)} /vol/NAME, and then this command again`;
  let text = `${vault} has no backup named ${backupNameOf(folder)} to take over`;
  if (named.length > 1) {
    text = `${vault} has several backups that may be of ${folder}: ${
      listOf(named)
    }. To choose one: ${byHand}`;
  } else if (backups.length > 0) {
    text += `. It has ${listOf(backups)}. If the folder had another name, run ${byHand}`;
  } else if (unopened > 0) text += `. This paper key does not open its ${counted(unopened, "backup")}`;
  else text += ". To start one, leave out --take-over";
  throw new Exit("failed", visible(text));
}

/**
 * The warning before a folder's `volume` is stored beside a backup that may be its earlier one. It gives the commands that delete
 * the volume only if that `isNew`, and so has no history to lose.
 */
export function separateBackupWarning(
  { backups, unopened }: FoundBackups,
  { folder, vault, volume, hasKey, isNew }: Pair & {
    readonly volume: string;
    readonly hasKey: boolean;
    readonly isNew?: boolean;
  },
): string | undefined {
  const named = namesakes(backups, folder).filter((backup) => backup.volume !== volume);
  if (named.length === 0 && (hasKey || unopened === 0)) return undefined;
  const found = named.length > 0
    ? `${vault} already has an earlier backup of that name: ${listOf(named)}`
    : `${vault} already has ${counted(unopened, "backup")} that this node cannot open without --key`;
  const separate = `${found}. ${folder} gets a separate backup, which stores all its files again`;
  if (!isNew) return visible(`${separate}. ${CHANGE_BY_HAND}, and then add it with --key - --take-over`);
  const commands = [
    `lux9 folder rm ${shellWord(folder)}`,
    `lux9 vault rm ${shellWord(volume)} ${shellWord(vault)} --drop --yes`,
    `lux9 unmount ${shellWord(`/vol/${volume}`)}`,
    `lux9 volume rm ${shellWord(volume)} --yes`,
    `lux9 vault add ${shellWord(folder)} ${shellWord(vault)} --key - --take-over`,
  ];
  return visible(
    `${separate}. To delete the new backup and continue an earlier one of this folder instead: ${
      commands.join(" && ")
    }`,
  );
}

/** The warning for `--take-over` with a folder that has its `volume` in the vault already, as after a command without that option. */
export function otherBackupWarning(
  { backups }: FoundBackups,
  { folder, vault, volume }: Pair & { readonly volume: string },
): string | undefined {
  const named = namesakes(backups, folder).filter((backup) => backup.volume !== volume);
  if (named.length === 0) return undefined;
  return visible(
    `${folder} keeps the backup that it has, and does not continue ${listOf(named)} in ${vault}. ` +
      CHANGE_BY_HAND,
  );
}

export function backupText({ id, name, machine, time }: FoundBackup): string {
  return `${name} (${machine === undefined ? "" : `from ${machine}, `}last changed ${time}, ID ${id})`;
}

/** A volume gets a number behind the folder's name if the node has that name already. */
function namesakes(backups: readonly FoundBackup[], folder: string): FoundBackup[] {
  const named = (wanted: string): FoundBackup[] =>
    backups.filter(({ name }) => name === wanted || name.replace(/-([2-9]|[1-9]\d)$/, "") === wanted);
  const found = named(backupNameOf(folder));
  return found.length > 0 ? found : named(earlierBackupNameOf(folder));
}

function listOf(backups: readonly FoundBackup[]): string {
  const more = backups.length > SHOWN_MAX ? ` and ${backups.length - SHOWN_MAX} more` : "";
  return backups.slice(0, SHOWN_MAX).map(backupText).join(", ") + more;
}
