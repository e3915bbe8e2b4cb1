import type { Command } from "../base/command_line/command.ts";
import { gapText } from "../../lib/stages/mod.ts";
import { withNode } from "../mesh/with_mesh.ts";
import { print, printJson, printTable, shellWord, visible } from "../base/output.ts";
import { type ConnectAndJsonOptions, connectToNode, withConnectOptions } from "../base/connect.ts";
import { momentText } from "../base/text/field_text.ts";
import { vaultsOf } from "../../services/jobs/vaults/client.ts";
import { reportSynced } from "../../services/jobs/vaults/report_synced.ts";
import { syncVaults } from "../../services/jobs/vaults/sync_vaults.ts";
import { readText } from "../../services/vaults/vault_row.ts";
import { judgeVault } from "../../services/vaults/vault_verdict.ts";
import { TERMINAL } from "../base/terminal_front_end.ts";

export function defineList(command: Command): void {
  withConnectOptions(command)
    .option("--json", "as JSON")
    .details("\nExamples:\n  lux9 vault ls")
    .action(list);
}

export function defineSync(command: Command): void {
  withConnectOptions(command)
    .argument("[volume]", "only this volume's vaults")
    .option("--heal", "read everything in the vault, and store again what is damaged")
    .option("--json", "as JSON")
    .details(`
A running node does this by itself. The command waits until it is done, as before you unplug a disk, and also works while
no node runs. It first waits for the volume's synced folders and connected replicas, and exits with 1 if one of them failed,
or if the backup lacks files that you have not excluded.

Examples:
  lux9 vault sync && umount /media/usb
  lux9 vault sync data --heal`)
    .action(
      async (
        volume: string | undefined,
        { heal, json, ...options }: ConnectAndJsonOptions & { heal?: boolean },
      ) => {
        const rows = await withNode(
          options,
          (tree) => syncVaults(TERMINAL, tree, { volume, heals: heal }),
        );
        if (json) {
          printJson(rows);
        }
        reportSynced(TERMINAL, rows, { isQuiet: json, promisesAll: true });
      },
    );
}

async function list({ json, ...options }: ConnectAndJsonOptions): Promise<void> {
  await using tree = await connectToNode(options);
  const { vaults } = await vaultsOf(tree);
  if (json) return printJson(vaults);
  if (vaults.length === 0) return print("This node uses no vault: lux9 vault add VOLUME DIR makes one");
  printTable([
    ["VOLUME", "VAULT", "STATE", "AS OF", "PAPER KEY"],
    ...vaults.map(({ volume, vault, state, hasChanges, isGone, time, paperKey }) =>
      [
        volume,
        vault,
        isGone ? "gone" : state === "away" && hasChanges ? "away, behind" : state,
        time ? momentText(time) : "-",
        paperKey ?? "-",
      ]
        .map(visible)
    ),
  ]);
  for (const [vault, requests] of new Map(vaults.map(({ vault, requests }) => [vault, requests]))) {
    if (requests !== undefined) print(visible(`${vault}: requests since the node's start: ${requests}`));
  }
  for (const row of vaults) {
    const { volume, vault, reason, incident, upgrade, objectLock, gaps = [], claims = [] } = row;
    for (const { id, node, time, isThis } of claims) {
      const text = isThis
        ? "it has the contents that leave this node, so it is no backup of them"
        : `it frees nothing without another replica with a cache limit, on ${node} (claim ${id} of ${
          momentText(time)
        }). ` +
          `If that is gone for good: lux9 vault rm ${shellWord(volume)} ${
            shellWord(vault)
          } --forget ${id} --yes`;
      print(visible(`${volume} in ${vault}: ${text}`));
    }
    for (const gap of gaps) print(visible(`${volume} in ${vault}: ${gapText(gap)}`));
    for (const text of new Set([reason, row.warning, row.sameDisk, readText(row)])) {
      if (text) print(visible(`${volume} in ${vault}: ${text}`));
    }
    for (const { kind, text } of judgeVault(row).problems) {
      if (kind !== "incident") print(visible(`${volume} in ${vault}: ${text}`));
    }
    if (objectLock) print(visible(`${volume} in ${vault}: ${objectLock.text}`));
    if (upgrade) print(visible(`${volume} in ${vault}: ${upgrade}`));
    if (incident) print(visible(`${volume} in ${vault}, ${momentText(incident.time)}: ${incident.text}`));
  }
}
