/** How a takeover treats changes that the vault has and the volume lacks, as when the older of two disks was restored. */
import { shellWord } from "../../../lib/text/shell_word.ts";
import { hasFilledFolder, noteFilledFolder } from "../../folders/backups/former_backup.ts";
import type { Backup } from "../backup/backup.ts";
import type { UpdateJob } from "../exchange/mod.ts";
import type { VaultParts } from "./vault_parts.ts";

/** Call before the command adds or changes the folder. `folder` is the one that it is about to add or change. */
export async function takeoverKind(
  { host, backups }: VaultParts,
  volume: string,
  folder: string | undefined,
): Promise<UpdateJob["takesOver"]> {
  if (folder === undefined && !await host.hasOneWayBackup(volume)) return "before the folder";
  const declared = (await host.declaredFolders(volume)).find((one) => one.folder === folder);
  if (folder !== undefined && declared === undefined) return true;
  const directory = await directoryOf(host, volume);
  if (backups.active.some(({ file }) => file.volume === volume && file.memory.takenOverBy !== undefined)) {
    await noteFilledFolder(directory, false);
  } else if (declared && (!declared.backup || declared.backup.twoWay)) {
    // It has followed its volume so far, also if it was added in lux9.yaml or by an earlier release.
    await noteFilledFolder(directory, true);
  }
  return hasFilledFolder(directory) ? "with a filled folder" : true;
}

/** Call after a takeover. Returns the warning about a state that it has displaced, once. */
export async function displacedWarnings(backup: Backup): Promise<string[]> {
  const { volume, folder, memory: { displaced } } = backup.file;
  if (displaced === undefined) return [];
  // The other vaults must not bring in the changes that this one has left out.
  await noteFilledFolder(await directoryOf(backup.host, volume), false);
  await backup.betweenUpdates(() => backup.save({ memory: { ...backup.file.memory, displaced: undefined } }));
  const { point, node = "another machine", timeMs } = displaced;
  const text = `The vault had later changes, from ${node} at ${new Date(timeMs).toISOString()}. ` +
    "They were not merged: the folder stays as it is, and is now the latest state";
  if (point === undefined) return [`${text}. The vault's format keeps no restore point with them`];
  const command = `lux9 vault restore ${folder} ${shellWord(backup.name)} --key - --at ${point}`;
  return [`${text}. To get that state's files: ${command} --to ~/recovered-${point}`];
}

async function directoryOf(host: VaultParts["host"], volume: string): Promise<string> {
  return (await host.volumes.store(volume)).folder;
}
