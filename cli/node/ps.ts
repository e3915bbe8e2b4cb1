import type { Command } from "../base/command_line/command.ts";
import { printBytes, printTable, visible } from "../base/output.ts";
import { type ConnectAndJsonOptions, connectToNode, withConnectOptions } from "../base/connect.ts";
import { momentText } from "../base/text/field_text.ts";
import { bytesText } from "../../lib/text/bytes_text.ts";
import { Errno, errnoOf, NineError } from "../../os/mod.ts";
import type { ProcStatus } from "../../services/proc/mod.ts";

export function define(command: Command): void {
  withConnectOptions(command)
    .option("--json", "as JSON")
    .details(`
Examples:
  lux9 ps
  lux9 ps --json | jq '.[] | select(.restarts > 0)'
  echo restart | lux9 put - /proc/http/ctl      also: kill, stop, start

MEMORY is the resident size of the node's process or a server's, and the JavaScript heap of a Worker.`)
    .action(ps);
}

async function ps({ json, ...options }: ConnectAndJsonOptions): Promise<void> {
  await using tree = await connectToNode(options);
  const bytes = await tree.readFile("/proc.json").catch((thrown) => {
    if (errnoOf(thrown) !== Errno.ENOENT) throw thrown;
    throw new NineError("ENOENT", "This server has no /proc.json: it is not a node's root");
  });
  if (json) return printBytes(bytes);
  const rows = (JSON.parse(new TextDecoder().decode(bytes)) as ProcStatus[]).map((row) => {
    const { name, kind, state, restarts, lastReason, diedAt, user, command } = row;
    const memory = row.rssBytes ?? row.heapBytes;
    const job = command === undefined ? "" : `for ${user}: ${command}`;
    const reason = lastReason === undefined ? job : `${lastReason} (${momentText(diedAt!)})`;
    return [name, kind, state, memory === undefined ? "-" : bytesText(memory), restarts, reason].map((cell) =>
      visible(String(cell))
    );
  });
  printTable([["NAME", "KIND", "STATE", "MEMORY", "RESTARTS", "LAST REASON"], ...rows], [3, 4]);
}
