import type { Command } from "../command_line/command.ts";
import { formatAddress, type Tree } from "../../9p/client_only.ts";
import { fieldText } from "../text/field_text.ts";
import { plural, printJson, printTable } from "../output.ts";
import { addressOf, reach, type WhereAndJson, withWhere } from "../reach.ts";

export function define(command: Command): void {
  withWhere(command)
    .option("--json", "as JSON")
    .details("\nExamples:\n  lux9 status\n  lux9 status --json | jq .connections")
    .action(status);
}

async function status({ json, ...where }: WhereAndJson): Promise<void> {
  await using tree = await reach(where);
  const fields: Record<string, unknown> = JSON.parse(await tree.readText("/status.json"));
  const address = addressOf(where);
  // The owner does not usually come by TCP, and anybody else would leave a refusal in the log.
  const advice = address.net === "tcp" ? undefined : await countFindings(tree);
  if (json) return printJson({ ...fields, ...advice !== undefined && { advice } });
  const { client } = tree;
  const rows = Object.entries({
    reached: `${formatAddress(address)} (${client.dialect}, msize ${client.msize})`,
    ...fields,
    ...advice && { advice: `${plural(advice, "finding")}: see lux9 advise` },
  }).map(([key, value]) => [key, fieldText(key, value)]);
  printTable(rows);
}

/** Undefined for an older or idle node, and for others than the owner. */
function countFindings(tree: Tree): Promise<number | undefined> {
  return tree.readText("/advice.count").then((text) => text ? Number(text) : undefined, () => undefined);
}
