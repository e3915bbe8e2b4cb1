import { Argument } from "commander";
import type { Command } from "../../base/command_line/command.ts";
import type { VotersStatus } from "../../../mesh/consensus/agreed/mod.ts";
import { Exit } from "../../base/exit.ts";
import { orderMesh, readMesh } from "../../../services/jobs/mesh/order_mesh.ts";
import { recoveryWords } from "../recovery_key.ts";
import { settledVoters } from "../settled_voters.ts";
import { withMesh } from "../with_mesh.ts";
import { print, printJson, table, visible } from "../../base/output.ts";
import { counted } from "../../../lib/text/counted.ts";
import { type ConnectOptions, withConnectOptions } from "../../base/connect.ts";
import { DRY_RUN, dryRunNeeds, refuse, would } from "../../base/command_line/dry_run.ts";
import { checkAdmin } from "../check_admin.ts";

interface Options extends ConnectOptions {
  json?: boolean;
  reset?: boolean;
  recovery?: boolean;
}

export function defineVoters(command: Command): void {
  withConnectOptions(command)
    .addArgument(new Argument("[change]", "what to do with the nodes").choices(["add", "remove"]))
    .argument("[node...]", "members of the mesh")
    .option("--reset", "begin a new era from this node's last checkpoint, with this node as its only voter")
    .option("--recovery", "sign --reset with the recovery key, which is read from the standard input")
    .option("--json", "as JSON")
    .option(...DRY_RUN)
    .details(`
Voters make changes of /agreed final. Choose three machines that are always on.

  voters                     1  2  3  4  5  6  7
  may be away                0  0  1  1  1  2  2
  may lie or have forgotten  0  1  0  1  2  1  2

Use --reset only when too many voters are lost for good. What they made final
without this node is lost with them.

Examples:
  lux9 mesh voters
  lux9 mesh voters add beta gamma
  lux9 mesh voters remove alpha`)
    .action(voters);
}

async function voters(change: string | undefined, nodes: string[], options: Options): Promise<void> {
  const { json, reset, recovery, ...connectOptions } = options;
  if (change && nodes.length === 0) {
    throw new Exit("usage", `Name the nodes: lux9 mesh voters ${change} NODE`);
  }
  if (reset ? change : recovery) {
    throw new Exit("usage", "--reset takes no nodes, and --recovery is for --reset");
  }
  dryRunNeeds("remove and --reset", reset || change === "remove", connectOptions);
  if (connectOptions.dryRun) {
    await checkAdmin(connectOptions, [], recovery);
    const { voters }: VotersStatus = JSON.parse(
      await withMesh(connectOptions, (tree) => readMesh(tree, "voters.json")),
    );
    const names = voters.map(({ name }) => name);
    if (reset) return would([`replace the voters ${names.join(", ")} by this node, in a new era`], json);
    const unknown = nodes.find((node) => !names.includes(node));
    if (unknown !== undefined) refuse(`${unknown} is no voter: see lux9 mesh voters`);
    if (names.every((name) => nodes.includes(name))) refuse("No voter would be left: add another first");
    return would(nodes.map((node) => `remove ${node} from the voters`), json);
  }
  const words = await recoveryWords(recovery);
  await withMesh(connectOptions, async (tree) => {
    if (reset) await orderMesh(tree, ["reset-voters", ...words]);
    for (const node of nodes) await orderMesh(tree, [`${change}-voter`, node]);
    const read = async (): Promise<VotersStatus> => JSON.parse(await readMesh(tree, "voters.json"));
    const status = await (change ? settledVoters(read) : read());
    if (json) return printJson(status);
    for (const line of votersLines(status)) print(visible(line));
  });
}

function votersLines(
  { voters, quorum, tolerates: { away, lying }, era, height, trouble, warning }: VotersStatus,
): string[] {
  return [
    ...table(voters.map(({ name, isReached }) => [name, isReached ? "in reach" : "missing"])),
    `${quorum} of ${
      counted(voters.length, "voter")
    } must agree: ${away} may be away, ${lying} may lie or have forgotten`,
    `Era ${era}, final up to height ${height}`,
    ...trouble ? [trouble] : [],
    ...away === 0 && !trouble
      ? [warning ?? "Three voters that are always on go on without one: lux9 mesh voters add NODE"]
      : [],
  ];
}
