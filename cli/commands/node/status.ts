import type { Command } from "commander";
import { formatAddress } from "../../../9p/client_only.ts";
import { fieldText } from "../../text/field_text.ts";
import { printBytes, printTable } from "../../output.ts";
import { addressOf, reach, type WhereAndJson, withWhere } from "../../reach.ts";

export function define(command: Command): void {
  withWhere(command)
    .option("--json", "as JSON")
    .addHelpText("after", "\nExamples:\n  lux9 status\n  lux9 status --json | jq .connections")
    .action(status);
}

async function status({ json, ...where }: WhereAndJson): Promise<void> {
  await using tree = await reach(where);
  const bytes = await tree.readFile("/status.json");
  if (json) return printBytes(bytes);
  const { client } = tree;
  const rows = Object.entries({
    reached: `${formatAddress(addressOf(where))} (${client.dialect}, msize ${client.msize})`,
    ...JSON.parse(new TextDecoder().decode(bytes)) as Record<string, unknown>,
  }).map(([key, value]) => [key, fieldText(key, value)]);
  printTable(rows);
}
