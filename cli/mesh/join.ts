import type { Command } from "../base/command_line/command.ts";
import { usualNodeName } from "../../services/jobs/mesh/node_name.ts";
import { joinMesh } from "./joining.ts";
import { otherNameText } from "../../services/jobs/mesh/join_mesh.ts";
import { note, print } from "../base/output.ts";
import { type ConnectOptions, withConnectOptions } from "../base/connect.ts";
import { progress } from "../base/terminal/mod.ts";

interface Options extends ConnectOptions {
  name?: string;
}

export function define(command: Command): void {
  withConnectOptions(command)
    .argument("<invitation>", "the invitation that lux9 invite printed; - reads it from the standard input")
    .option("--name <node>", "the name of this node in the mesh (default: the name of this machine)")
    .details(`
This works whether or not the node is running, and needs no restart.
To join and start a node in one step, use lux9 up --join INVITATION.

Examples:
  lux9 join lux9aeakx…
  lux9 join - --name gamma < invitation.txt`)
    .action(join);
}

async function join(given: string, { name = usualNodeName(), ...options }: Options): Promise<void> {
  if (given === "-" && Deno.stdin.isTerminal()) progress.end();
  const line = oneLine(given === "-" ? await new Response(Deno.stdin.readable).text() : given);
  const { mesh, node, isRunning } = await joinMesh(options, line, name);
  print(
    `Joined the mesh ${mesh} as ${node}: ${
      isRunning ? "lux9 mesh status shows it" : "lux9 up starts the node"
    }`,
  );
  if (node !== name) note(otherNameText(name, node));
}

/** Extracts the invitation. Chat programs wrap it, and people copy the text around it. */
export function oneLine(text: string): string {
  return text.trim().replace(/\s+/g, "");
}
