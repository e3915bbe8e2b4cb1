import type { Command } from "../../base/command_line/command.ts";
import { recoverySigner } from "../../../mesh/membership/mod.ts";
import { usualNodeName } from "../../../services/jobs/mesh/node_name.ts";
import { withHome } from "../take_home.ts";
import { print, printJson } from "../../base/output.ts";
import { type ConnectOptions, connectToNode, withConnectOptions } from "../../base/connect.ts";
import { createMesh, newRecoveryKey } from "../../../services/jobs/mesh/create_mesh.ts";

interface Options extends ConnectOptions {
  name?: string;
  json?: boolean;
}

export function defineInit(command: Command): void {
  withConnectOptions(command)
    .argument("<mesh>", "the name of the new mesh")
    .option("--name <node>", "the name of this node in it (default: the name of this machine)")
    .option("--json", "as JSON")
    .details(`
Prints the recovery key once. Write it on paper: with it you can remove a
stolen node, even if that was the first one. This works whether or not the node
is running. If one machine has a public address, create the mesh there, because
new nodes must reach the node that invites them.

Examples:
  lux9 mesh init lab
  lux9 mesh init lab --name alpha`)
    .action(init);
}

async function init(mesh: string, { name = usualNodeName(), json, ...options }: Options): Promise<void> {
  const recovery = newRecoveryKey();
  const { key } = recoverySigner(recovery);
  await withHome(
    options,
    async () => {
      await using tree = await connectToNode(options);
      await createMesh(tree, mesh, name, recovery);
    },
    async (home) => {
      const { loadMesh } = await import("../../../services/mod.ts");
      const { readConfig } = await import("../../../node/config/mod.ts");
      const { foundMesh, pinOf } = await loadMesh();
      foundMesh(home, { mesh, node: name, recovery: key, tpm: await pinOf(readConfig(home).mesh) });
    },
  );
  if (json) return printJson({ mesh, node: name, recovery });
  print(`Created the mesh ${mesh}. This node is called ${name}`);
  print("");
  print("Recovery key, to write down and keep on paper. It is not shown again:");
  print(`  ${recovery}`);
  print("");
  print("To add another machine: lux9 invite");
}
