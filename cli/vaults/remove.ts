import type { Command } from "../command_line/command.ts";
import { Exit } from "../exit.ts";
import { withNode } from "../mesh/with_mesh.ts";
import { print, printJson, visible } from "../output.ts";
import { type WhereAndJson, withWhere } from "../reach.ts";
import { askVaults, vaultArgument, vaultsOf } from "./client.ts";
import { DRY_RUN, refuse, would } from "../command_line/dry_run.ts";

interface Options extends WhereAndJson {
  drop?: boolean;
  forget?: string;
  yes?: boolean;
}

export function defineRemove(command: Command): void {
  withWhere(command)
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
  { drop = false, forget, yes, json, ...where }: Options,
): Promise<void> {
  if (forget !== undefined) {
    if (drop) throw new Exit("usage", "--forget and --drop are two commands");
    if (where.dryRun) {
      return would([`let ${name} free the contents of ${volume} that only ${forget} needs`], json);
    }
    if (!yes) {
      throw new Exit(
        "usage",
        `--forget deletes the contents of the history and snapshots that only ${forget} has: pass --yes`,
      );
    }
    await withNode(
      where,
      (tree) => askVaults(tree, { do: "forget", volume, vault: vaultArgument(name), id: forget }),
    );
    return json
      ? printJson({ volume, vault: name, forgotten: forget })
      : print(visible(`${name} has forgotten ${forget}`));
  }
  if (where.dryRun) {
    const { vaults } = await withNode(where, vaultsOf);
    const row = vaults.find((one) =>
      one.volume === volume && Object.values(vaultArgument(name)).includes(one.vault)
    );
    if (row === undefined) return refuse(`${volume} has no vault ${name}: see lux9 vault ls`);
    if (row.takesEvicted || drop && row.claims?.some(({ isThis }) => !isThis)) {
      refuse(
        `${name} may have the only copy of contents of ${volume} that have left a bounded copy: lux9 vault ls lists the claims`,
      );
    }
    return would([drop ? `delete ${volume} from ${name}` : `stop storing ${volume} in ${name}`], json);
  }
  if (drop && !yes) {
    throw new Exit(
      "usage",
      `--drop deletes the copy of ${volume} in ${name} permanently, which may be the last one: pass --yes`,
    );
  }
  await withNode(
    where,
    (tree) => askVaults(tree, { do: "rm", volume, vault: vaultArgument(name), drops: drop }),
  );
  if (json) return printJson({ volume, vault: name, isDropped: drop });
  print(
    visible(
      drop
        ? `Deleted ${volume} from ${name}`
        : `This node no longer stores ${volume} in ${name}. The copy there stays`,
    ),
  );
}
