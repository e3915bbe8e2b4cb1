import type { Command } from "../base/command_line/command.ts";
import { order, volumeOf } from "../../faces/client/control/mod.ts";
import { note, printJson, printTable } from "../base/output.ts";
import { counted } from "../../lib/text/counted.ts";
import { type ConnectOptions, connectToNode, withConnectOptions } from "../base/connect.ts";
import { bytesText } from "../../lib/text/bytes_text.ts";
import { DRY_RUN, would } from "../base/command_line/dry_run.ts";
import { retentionBounds } from "../../services/volumes/retention_bounds.ts";

const SETTINGS = ["everything", "hourly", "daily", "size"] as const;

type Options = ConnectOptions & { [Setting in typeof SETTINGS[number]]?: string } & {
  reset?: boolean;
  json?: boolean;
};

export function defineRetention(command: Command): void {
  withConnectOptions(command)
    .argument("<name>", "the volume's name")
    .option("--everything <days>", "keep every version for so many days")
    .option("--hourly <days>", "keep the last version of each hour for so many days")
    .option("--daily <days>", "keep the last version of each day for so many days")
    .option("--size <bytes>", "the most that history may take, as 500MB or 10GiB, or none")
    .option("--reset", "use the node's limits again")
    .option("--json", "as JSON")
    .option(...DRY_RUN)
    .details(`
Prints the limits of a volume's history on this node, after it has written the given ones to lux9.yaml. When history
is larger than --size, large versions go before small ones, and old ones before new ones. Snapshots are kept, and do not count.

Examples:
  lux9 volume retention data
  lux9 volume retention builds --size 2GB --daily 30`)
    .action(retention);
}

async function retention(name: string, options: Options): Promise<void> {
  await using tree = await connectToNode(options);
  const words = SETTINGS.flatMap((key) => options[key] === undefined ? [] : [`${key}=${options[key]}`]);
  if (options.dryRun) {
    const before = new Map(Object.entries((await volumeOf(tree, name)).retention));
    const changes = Object.entries(retentionBounds(words)).map(([key, value]) => {
      const [setting, text] = rowOf(key, value);
      return `change the limit "${setting}" of ${name}'s history from ${
        rowOf(key, before.get(key))[1]
      } to ${text}`;
    });
    return would(
      [...options.reset ? [`give ${name} the node's limits again`] : [], ...changes],
      options.json,
    );
  }
  if (options.reset) words.unshift("reset");
  if (words.length > 0) await order(tree, ["volume", "retention", name, ...words], "/ctl");
  const { retention, cache, folderBytes } = await volumeOf(tree, name);
  if (folderBytes !== undefined && !options.json && options.size === undefined) {
    note(
      "The volume has a thin folder. Unless you set a size, its history may grow by a tenth of that folder's disk, and beyond that keeps last copies for a week",
    );
  }
  if (cache?.bytesMax && typeof retention.bytesMax === "number") {
    note(
      "The size counts only contents on this node. Those that have left its cache are limited by the days",
    );
  }
  if (options.size !== undefined && !options.json && typeof retention.bytesMax === "number") {
    note(
      "Versions that do not fit this size are deleted, large ones first, even if they are the last copies. Snapshots are kept",
    );
  }
  if (options.json) return printJson(retention);
  const { bytesMax, ...days } = retention;
  printTable(Object.entries({ ...days, bytesMax }).map(([key, value]) => rowOf(key, value)));
}

function rowOf(key: string, value: number | null | undefined): string[] {
  if (key !== "bytesMax") return [key, counted(value!, "day")];
  return ["size", typeof value === "number" ? bytesText(value) : "none"];
}
