import type { Command } from "../base/command_line/command.ts";
import { formatAddress, type Tree } from "../../9p/client_only.ts";
import { fieldText } from "../base/text/field_text.ts";
import { socketOf } from "../../node/home/folder.ts";
import { homeOf } from "../base/home.ts";
import { refuseOldNode } from "../base/refuse_old_node.ts";
import { Exit } from "../base/exit.ts";
import { reasonOf } from "../../os/mod.ts";
import { note, print, printJson, printTable, shellWord } from "../base/output.ts";
import { counted } from "../../lib/text/counted.ts";
import { addressOf, type ConnectAndJsonOptions, connectToNode, withConnectOptions } from "../base/connect.ts";
import { VERSION } from "../version.ts";

type Options = ConnectAndJsonOptions & {
  readonly short?: boolean;
  readonly check?: boolean;
  readonly wait?: boolean;
};

const loadSummary = (): Promise<typeof import("./summary.ts")> => import(import.meta.resolve("./summary.ts"));

export function define(command: Command): void {
  withConnectOptions(command)
    .option("--short", "only show whether everything is in sync and backed up")
    .option("--check", "like --short, but exit with 1 if anything is wrong or unconfirmed")
    .option("--wait", "wait until all changes are sent, and exit with 1 if that fails")
    .option("--json", "as JSON")
    .details(
      "\nExamples:\n  lux9 status\n  lux9 status --short\n  lux9 status --wait --check\n  lux9 status --json | jq .connections",
    )
    .action(status);
}

async function status({ json, short, check, wait, ...options }: Options): Promise<void> {
  const isSummary = short || check || wait;
  await using tree = await connectToNode(options).catch(async (thrown) => {
    if (options.addr !== undefined || !isSummary && !Deno.stderr.isTerminal() || await isListening(options)) {
      throw thrown;
    }
    throw new Exit(
      "unreachable",
      `Lux9 is not running: lux9 up --detach${options.home ? ` --home ${shellWord(options.home)}` : ""}`,
    );
  });
  // At an address, only the summary relies on the server being a node.
  if (isSummary && options.addr !== undefined) await refuseOldNode(tree);
  if (isSummary) return await (await loadSummary()).summary(tree, { json, check, wait, ...options });
  const fields: Record<string, unknown> = JSON.parse(await tree.readText("/status.json"));
  const address = addressOf(options);
  // The owner does not usually come by TCP, and anybody else would leave a refusal in the log.
  const advice = address.net === "tcp" ? undefined : await countFindings(tree);
  if (json) return printJson({ ...fields, ...advice !== undefined && { advice } });
  const { client } = tree;
  const rows = Object.entries({
    reached: `${formatAddress(address)} (${client.dialect}, msize ${client.msize})`,
    ...fields,
    ...options.addr === undefined && fields.version !== VERSION &&
      { command: `${VERSION}, which is not the node's version` },
    ...advice && { advice: `${counted(advice, "finding")}: see lux9 advise` },
  }).map(([key, value]) => [key, fieldText(key, value)]);
  printTable(rows);
  if (!Deno.stdout.isTerminal() || address.net === "tcp") return;
  print("");
  await (await loadSummary()).summary(tree, options).catch((thrown) =>
    note(`No summary: ${reasonOf(thrown)}`)
  );
}

/** Tells a stopped node from one that hangs, or refuses this user. */
async function isListening(options: Options): Promise<boolean> {
  try {
    (await Deno.connect({ transport: "unix", path: socketOf(homeOf(options.home)) })).close();
    return true;
  } catch (thrown) {
    return !(thrown instanceof Deno.errors.NotFound || thrown instanceof Deno.errors.ConnectionRefused);
  }
}

/** Undefined for an idle node, and for others than the owner. */
function countFindings(tree: Tree): Promise<number | undefined> {
  return tree.readText("/advice.count").then((text) => text ? Number(text) : undefined, () => undefined);
}
