import { Argument } from "commander";
import type { Command } from "../../command_line/command.ts";
import { orderMesh } from "../order_mesh.ts";
import { withMesh } from "../with_mesh.ts";
import { withVaultWarnings } from "../with_vault_warnings.ts";
import { recoveryWords } from "../recovery_key.ts";
import { print, visible } from "../../output.ts";
import { type Where, withWhere } from "../../reach.ts";

interface Options extends Where {
  recovery?: boolean;
}

export function defineRole(command: Command): void {
  withWhere(command)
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

async function role(node: string, role: string, { recovery, ...where }: Options): Promise<void> {
  const words = await recoveryWords(recovery);
  await withMesh(
    where,
    (tree) =>
      withVaultWarnings(tree, ["role", node, role], () => orderMesh(tree, ["role", node, role, ...words])),
  );
  print(`${visible(node)} is ${role} now`);
}
