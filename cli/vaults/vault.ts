import type { Command } from "../base/command_line/command.ts";
import { addSubcommands } from "../base/command_line/subcommands.ts";
import { defineAdd } from "./add.ts";
import { defineList, defineSync } from "./list.ts";
import { defineRemove } from "./remove.ts";
import { defineCheck, defineRestore } from "./restore.ts";
import { defineHistory } from "./history.ts";
import { defineMount } from "./mount.ts";
import { definePrune } from "./prune.ts";
import { defineUpgrade } from "./upgrade.ts";

export function define(command: Command): void {
  command.details(`
A vault stores volumes and can read neither names nor contents. It is a folder, as on a USB disk, a bucket of S3, or a node that was
invited with --role vault. Nodes that are never online together exchange their changes through it. The vault and the
paper key are enough to get a volume back. In the place of a volume, each command takes the path of a backed-up folder.

Examples:
  lux9 vault add data /media/usb/backup
  lux9 vault add photos attic
  lux9 vault check /media/usb/backup
  lux9 vault restore /media/usb/backup`);
  addSubcommands(command, [
    ["add", "back up a folder or volume to a disk, a bucket or a node", defineAdd],
    ["ls", "list the vaults, and whether they are up to date", defineList],
    ["sync", "bring the vaults up to date now", defineSync],
    ["check", "rehearse a restore, and read everything in the vault", defineCheck],
    ["history", "list the restore points of a vault", defineHistory],
    ["mount", "browse the restore points of a vault as read-only folders", defineMount],
    ["restore", "bring volumes back from a vault and the paper key", defineRestore],
    ["prune", "delete restore points, or shorten a vault's retention", definePrune],
    ["upgrade", "give an older vault the newest format", defineUpgrade],
    ["rm", "stop using a vault", defineRemove],
  ]);
  command.hook("preAction", (_, chosen) => acceptFolder(chosen as Command));
}

/** Replaces a folder's path in the first argument with the name of its volume. `add` does that itself. */
async function acceptFolder(command: Command): Promise<void> {
  const { processedArgs, registeredArguments } = command;
  const [first] = processedArgs;
  const verb = command.name();
  if (verb === "add" || registeredArguments[0]?.name() !== "volume" || !/\/|^\.\.?$/.test(first ?? "")) {
    return;
  }
  // With the volume left out, the first argument is the vault.
  const isShort = processedArgs.at(-1) === undefined;
  if (isShort && (verb !== "check" || first.startsWith("s3://"))) return;
  const { volumeOfFolder }: typeof import("./folder_argument.ts") = await import(
    import.meta.resolve("./folder_argument.ts")
  );
  processedArgs[0] = await volumeOfFolder(verb, first, command.opts(), isShort);
}
