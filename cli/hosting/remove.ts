import type { Command } from "../base/command_line/command.ts";
import { whereWords } from "../../services/jobs/where_words.ts";
import { askServers } from "../../faces/client/control/mod.ts";
import { print, printJson, visible } from "../base/output.ts";
import { connectToNode, withConnectOptions } from "../base/connect.ts";
import type { Options } from "./report.ts";
import { DRY_RUN, would } from "../base/command_line/dry_run.ts";

export function defineRemove(command: Command): void {
  withConnectOptions(command)
    .argument("<server>", "its name")
    .option("--purge", "also delete its state folder, for good")
    .option("--json", "as JSON")
    .option(...DRY_RUN)
    .details(`
Without --purge its state folder stays, and a server that is added under the same name finds it.

Examples:
  lux9 server rm weather
  lux9 server rm --purge kv`)
    .action(remove);
}

async function remove(
  name: string,
  { purge, json, ...options }: Options & { purge?: boolean },
): Promise<void> {
  await using tree = await connectToNode(options);
  if (options.dryRun) {
    await askServers(tree, ["check-rm", name, ...purge ? ["purge"] : []]);
    return would([`remove the server ${name}${purge ? ", and delete its state folder" : ""}`], json);
  }
  const answer = await askServers<{ keptState?: string }>(tree, ["rm", name, ...purge ? ["purge"] : []]);
  if (json) return printJson(answer);
  const kept = `. Its state stays in ${answer.keptState}: lux9 server rm --purge ${name}${
    whereWords(options)
  } deletes it`;
  print(visible(`Removed ${name}${answer.keptState ? kept : ""}`));
}
