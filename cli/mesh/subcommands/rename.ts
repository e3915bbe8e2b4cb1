import type { Command } from "../../base/command_line/command.ts";
import { print, visible } from "../../base/output.ts";
import { type ConnectOptions, withConnectOptions } from "../../base/connect.ts";
import { orderMesh } from "../../../services/jobs/mesh/order_mesh.ts";
import { withMesh } from "../with_mesh.ts";

export function defineRename(command: Command): void {
  withConnectOptions(command)
    .argument("<node>", "a node of the mesh")
    .argument("<name>", "its new name")
    .details(`
Admins may do this. The node keeps its rights, including those that lux9.yaml
and policies give to its former name, and no other node can take that name.
Its tree moves to /n/NAME, and its jobs and open files on other nodes end.

The first rename in a mesh needs every member to have been online.

Examples:
  lux9 mesh rename pi-2 garage`)
    .action(async (node: string, name: string, options: ConnectOptions) => {
      await withMesh(options, (tree) => orderMesh(tree, ["rename", node, name]));
      print(
        visible(
          `${node} is called ${name} now, and keeps its rights. Other nodes find its files at /n/${name}`,
        ),
      );
    });
}
