import { Option } from "commander";
import type { Command } from "../../base/command_line/command.ts";
import type { DrawnBlock } from "../../../mesh/consensus/agreed/mod.ts";
import { dagSvg } from "../dag_svg.ts";
import { readMesh } from "../../../services/jobs/mesh/order_mesh.ts";
import { withMesh } from "../with_mesh.ts";
import { print, printJson, table, visible } from "../../base/output.ts";
import { counted } from "../../../lib/text/counted.ts";
import { type ConnectOptions, withConnectOptions } from "../../base/connect.ts";

interface Options extends ConnectOptions {
  json?: boolean;
  svg?: boolean;
}

export function defineDag(command: Command): void {
  withConnectOptions(command)
    .addOption(new Option("--svg", "as a picture").conflicts("json"))
    .option("--json", "as JSON")
    .details(`
Shows the last 64 blocks that this node made or saw final since its start, then
those that are not final, in their order. Red blocks came late, and count too.

Examples:
  lux9 mesh dag
  lux9 mesh dag --svg > dag.svg`)
    .action(dag);
}

async function dag({ json, svg, ...options }: Options): Promise<void> {
  const blocks: DrawnBlock[] = JSON.parse(await withMesh(options, (tree) => readMesh(tree, "dag.json")));
  if (json) return printJson(blocks);
  if (svg) return print(dagSvg(blocks));
  if (blocks.length === 0) return print("No blocks since the node started");
  const rows = blocks.map(({ id, author, number, colour, height, changes }) => [
    id.slice(0, 8),
    `${author} ${number}`,
    colour,
    height === undefined ? "provisional" : `final ${height}`,
    counted(changes, "change"),
  ]);
  for (const line of table(rows)) print(visible(line));
}
