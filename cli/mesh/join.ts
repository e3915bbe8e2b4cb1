import type { Command } from "../command_line/command.ts";
import { control } from "../control.ts";
import { usualNodeName } from "./node_name.ts";
import { withHome } from "./take_home.ts";
import { meshStatusOf } from "./order_mesh.ts";
import { withMesh } from "./with_mesh.ts";
import { note, print } from "../output.ts";
import { type Where, withWhere } from "../reach.ts";
import { progress } from "../terminal/mod.ts";
import { VERSION } from "../version.ts";

interface Options extends Where {
  name?: string;
}

export function define(command: Command): void {
  withWhere(command)
    .argument("<invitation>", "the line that lux9 invite printed; - reads it from the standard input")
    .option("--name <node>", "the name of this node in the mesh (default: the name of this machine)")
    .details(`
It works on a node that runs, which needs no restart, and on a home without
one. lux9 up --join INVITATION joins and starts a node.

Examples:
  lux9 join lux9aeakx…
  lux9 join - --name gamma < invitation.txt`)
    .action(join);
}

async function join(given: string, { name = usualNodeName(), ...where }: Options): Promise<void> {
  if (given === "-" && Deno.stdin.isTerminal()) progress.end();
  const line = oneLine(given === "-" ? await new Response(Deno.stdin.readable).text() : given);
  await withHome(where, async () => {
    await control(["mesh", "join", line, name], where);
    const { mesh, node } = await withMesh(where, meshStatusOf);
    print(`Joined the mesh ${mesh} as ${node}: lux9 mesh status shows it`);
    explainName(name, node);
  }, async (home) => {
    const { loadMesh } = await import("../../services/mod.ts");
    const { readConfig } = await import("../../node/config/mod.ts");
    const { joinWithoutNode } = await loadMesh();
    const { mesh, node } = await joinWithoutNode(home, line, name, VERSION, readConfig(home).mesh);
    print(`Joined the mesh ${mesh} as ${node}: lux9 up starts the node`);
    explainName(name, node);
  });
}

function explainName(wanted: string, given: string): void {
  if (!given.startsWith(`${wanted}-`)) return;
  note(
    `The name ${wanted} belongs to another node, or a removed one. lux9 invite --replace ${wanted} passes it on, and removes that node from the mesh`,
  );
}

/** Extracts the invitation. Chat programs wrap it, and people copy the text around it. */
export function oneLine(text: string): string {
  return text.trim().replace(/\s+/g, "");
}
