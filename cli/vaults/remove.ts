import type { Command } from "../base/command_line/command.ts";
import { Exit } from "../base/exit.ts";
import { withNode } from "../mesh/with_mesh.ts";
import { print, printJson, visible } from "../base/output.ts";
import { type ConnectAndJsonOptions, withConnectOptions } from "../base/connect.ts";
import { announceVaultLosses, askVaults, vaultArgument } from "../../services/jobs/vaults/client.ts";
import { removeVault } from "../../services/jobs/vaults/remove_vault.ts";
import { DRY_RUN, refuse, would } from "../base/command_line/dry_run.ts";
import { TERMINAL } from "../base/terminal_front_end.ts";

interface Options extends ConnectAndJsonOptions {
  drop?: boolean;
  forget?: string;
  yes?: boolean;
}

export function defineRemove(command: Command): void {
  withConnectOptions(command)
    .argument("<volume>", "the volume")
    .argument("<vault>", "the folder, the bucket or the node")
    .option("--drop", "also delete the volume from the vault")
    .option("--forget <id>", "keep the vault, and remove from it the claim of a node that is gone")
    .option("--yes", "do not ask before --drop or --forget")
    .option("--json", "as JSON")
    .option(...DRY_RUN)
    .details(`
Without --drop the encrypted copy stays as it is, and other nodes go on using it.

Examples:
  lux9 vault rm data /media/usb/backup
  lux9 vault rm photos attic --drop --yes`)
    .action(remove);
}

async function remove(
  volume: string,
  name: string,
  { drop = false, forget, yes, json, ...options }: Options,
): Promise<void> {
  if (forget !== undefined) {
    if (drop) throw new Exit("usage", "--forget and --drop are two commands");
    if (options.dryRun) {
      return would([`let ${name} free the contents of ${volume} that only ${forget} needs`], json);
    }
    if (!yes) {
      throw new Exit(
        "usage",
        `--forget deletes the contents of the history and snapshots that only ${forget} has: pass --yes`,
      );
    }
    await withNode(
      options,
      (tree) => askVaults(TERMINAL, tree, { do: "forget", volume, vault: vaultArgument(name), id: forget }),
    );
    return json
      ? printJson({ volume, vault: name, forgotten: forget })
      : print(visible(`${name} has forgotten ${forget}`));
  }
  const change = { kind: drop ? "drop-vault" : "remove-vault", volume, vault: name } as const;
  if (options.dryRun) {
    const row = await withNode(options, (tree) => announceVaultLosses(TERMINAL, tree, change));
    if (row === undefined) return refuse(`${volume} has no vault ${name}: see lux9 vault ls`);
    return would([drop ? `delete ${volume} from ${name}` : `stop storing ${volume} in ${name}`], json);
  }
  if (drop && !yes) {
    throw new Exit(
      "usage",
      `--drop deletes the copy of ${volume} in ${name} permanently, which may be the last one: pass --yes`,
    );
  }
  const outcome = await withNode(options, async (tree) => {
    await announceVaultLosses(TERMINAL, tree, change);
    return await removeVault(TERMINAL, tree, { volume, vault: name, drops: drop });
  });
  if (json) return printJson({ volume, vault: name, isDropped: drop });
  print(outcome);
}
