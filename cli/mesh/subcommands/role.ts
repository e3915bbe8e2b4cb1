import { Argument } from "commander";
import type { Command } from "../../base/command_line/command.ts";
import { meshStatusOf, orderMesh } from "../../../services/jobs/mesh/order_mesh.ts";
import { withMesh } from "../with_mesh.ts";
import { withVaultWarnings } from "../with_vault_warnings.ts";
import { recoveryWords } from "../recovery_key.ts";
import { print, visible, warn } from "../../base/output.ts";
import { type ConnectOptions, withConnectOptions } from "../../base/connect.ts";

interface Options extends ConnectOptions {
  recovery?: boolean;
}

export function defineRole(command: Command): void {
  withConnectOptions(command)
    .argument("<node>", "a node of the mesh")
    .addArgument(
      new Argument("<role>", "its new role").choices(["admin", "member", "reader", "relay", "vault"]),
    )
    .option("--recovery", "sign with the recovery key, which is read from the standard input")
    .details(`
Admins may do this. With the recovery key, every node can: so the mesh gets an
admin again when the last one is lost.

Examples:
  lux9 mesh role beta admin
  lux9 mesh role beta admin --recovery`)
    .action(role);
}

async function role(node: string, role: string, { recovery, ...options }: Options): Promise<void> {
  const words = await recoveryWords(recovery);
  const { members, volumes } = await withMesh(options, async (tree) => {
    const before = await meshStatusOf(tree);
    await withVaultWarnings(
      tree,
      ["role", node, role],
      () => orderMesh(tree, ["role", node, role, ...words]),
    );
    return before;
  });
  print(`${visible(node)} is ${role} now`);
  const wasReader = members.some((one) => one.name === node && one.role === "reader");
  if (
    wasReader && (role === "member" || role === "admin") &&
    volumes.some(({ holders }) => holders.includes(node))
  ) {
    warn(
      `The two-way folders of ${node} now send their changes, including those made while it was a reader. ` +
        "A folder that it subscribed to as a reader stays receive-only, until you run there: lux9 folder add FOLDER --no-receive-only",
    );
  }
}
