import { InvalidArgumentError } from "commander";
import type { Command } from "../../base/command_line/command.ts";
import { meshStatusOf, readMesh } from "../../../services/jobs/mesh/order_mesh.ts";
import { whyUnconnected } from "../why_unconnected.ts";
import { withMesh } from "../with_mesh.ts";
import { Exit } from "../../base/exit.ts";
import { print, printJsonLine, visible } from "../../base/output.ts";
import { type ConnectOptions, withConnectOptions } from "../../base/connect.ts";
import { findMember } from "../../../lib/text/mesh_names.ts";

interface Options extends ConnectOptions {
  count: number;
  json?: boolean;
}

const COUNT = 3;

export function definePing(command: Command): void {
  withConnectOptions(command)
    .argument("<node>", "a node of the mesh")
    .option("-c, --count <number>", "how often", countOf, COUNT)
    .option("--json", "a line of JSON for each answer")
    .details("\nExamples:\n  lux9 mesh ping beta\n  lux9 mesh ping beta -c 1")
    .action(ping);
}

async function ping(node: string, { count, json, ...options }: Options): Promise<void> {
  await withMesh(options, async (tree) => {
    const { members, state } = await meshStatusOf(tree);
    const unconnected = whyUnconnected({ state });
    if (unconnected) throw new Exit("failed", unconnected);
    findMember(members, node);
    for (let i = 0; i < count; i++) {
      const latency = (await readMesh(tree, `peers/${node}/latency`)).trim();
      if (json) printJsonLine({ node, latency });
      else print(`${visible(node)} answered after ${latency}`);
      if (i + 1 < count) await new Promise((done) => setTimeout(done, 300));
    }
  });
}

function countOf(text: string): number {
  if (/^[1-9]\d{0,5}$/.test(text)) return Number(text);
  throw new InvalidArgumentError("It is not a number from 1 on.");
}
