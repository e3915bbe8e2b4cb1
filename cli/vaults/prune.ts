import { volumeOf } from "../../faces/client/control/mod.ts";
import type { Command } from "../base/command_line/command.ts";
import { DRY_RUN, would } from "../base/command_line/dry_run.ts";
import { Exit } from "../base/exit.ts";
import { withNode } from "../mesh/with_mesh.ts";
import { print, printJson, visible } from "../base/output.ts";
import { counted } from "../../lib/text/counted.ts";
import { type ConnectAndJsonOptions, withConnectOptions } from "../base/connect.ts";
import { askVaults, loadFormat, vaultArgument } from "../../services/jobs/vaults/client.ts";
import { KEY_HELP, readPaperKey } from "./client.ts";
import { reportSynced, type Synced } from "../../services/jobs/vaults/report_synced.ts";
import { marksOf, pointRow, retentionText } from "./point_text.ts";
import { momentText } from "../base/text/field_text.ts";
import type { Point } from "../../services/vaults/head/mod.ts";
import { TERMINAL } from "../base/terminal_front_end.ts";

interface Options extends ConnectAndJsonOptions {
  key?: string;
  shorten?: boolean;
  point?: string[];
  damaged?: boolean;
  yes?: boolean;
}

export function definePrune(command: Command): void {
  withConnectOptions(command)
    .argument("<volume>", "the volume")
    .argument("<vault>", "the folder, the bucket or the node")
    .option("--key <file>", KEY_HELP)
    .option("--shorten", "lower the vault's retention to that of the volume on this node")
    .option(
      "--point <id>",
      "delete this restore point; may be repeated",
      (id, ids: string[] = []) => [...ids, id],
    )
    .option("--damaged", "give up the damaged objects that only earlier restore points need")
    .option("--yes", "confirm --shorten, --point and --damaged")
    .option("--json", "as JSON")
    .option(...DRY_RUN)
    .details(`
A vault deletes expired restore points by itself, once a week. This command does it now, and is the only way to delete
others. A vault keeps the longest retention that any of its writers has had, so change it on every node before --shorten.

Examples:
  lux9 volume retention data --daily 30
  lux9 vault prune data /media/usb/backup --shorten --yes
  lux9 vault prune data /media/usb/backup --point 3f9a01c27be4 --yes`)
    .action(prune);
}

async function prune(volume: string, name: string, options: Options): Promise<void> {
  const { key = "-", shorten, point: points = [], damaged, yes, json, ...connectOptions } = options;
  await withNode(connectOptions, async (tree) => {
    const { retention } = await volumeOf(tree, volume);
    const effects = [
      ...shorten ? [`let ${name} keep only ${retentionText(retention)}`] : [],
      ...damaged ? ["give up the damaged contents of earlier restore points"] : [],
    ];
    if (connectOptions.dryRun) {
      const command = { do: "preview-prune", volume, vault: vaultArgument(name), shortens: shorten, points };
      const deleted = await askVaults<Point[]>(TERMINAL, tree, command);
      effects.push(`delete ${counted(deleted.length, "restore point")} of ${volume} in ${name}`);
      return would([...effects, ...deleted.map(deletionText)], json);
    }
    effects.push(...points.map((id) => `delete the restore point ${id}`));
    if (effects.length > 0 && !yes) {
      throw new Exit("usage", visible(`This would ${effects.join(", and ")}. That is permanent: pass --yes`));
    }
    const paper = await (await loadFormat()).paperRecipient(await readPaperKey(key));
    const prunes = { paper, shortens: shorten, points, forgetsDamaged: damaged };
    const row = await askVaults<Synced>(TERMINAL, tree, {
      do: "prune",
      volume,
      vault: vaultArgument(name),
      prunes,
    });
    if (json) printJson(row);
    reportSynced(TERMINAL, [row], { isQuiet: json });
    if (!json && row.retention) print(`It keeps ${retentionText(row.retention)}`);
  });
}

function deletionText(point: Point): string {
  const row = pointRow(point);
  const facts = [momentText(row.time), row.node, counted(row.files, "file"), marksOf(row)];
  return `delete the restore point ${row.id} (${facts.filter(Boolean).join(", ")})`;
}
