import type { Command } from "../../base/command_line/command.ts";
import { meshStatusOf, orderMesh } from "../../../services/jobs/mesh/order_mesh.ts";
import { invitationsEndingWith, reportCancelled } from "../open_invitations.ts";
import { withMesh } from "../with_mesh.ts";
import { withVaultWarnings } from "../with_vault_warnings.ts";
import { recoveryWords } from "../recovery_key.ts";
import { print, visible } from "../../base/output.ts";
import { warnAfterRevocation, warnBeforeRevocation } from "../revocation_warnings.ts";
import { type ConnectOptions, withConnectOptions } from "../../base/connect.ts";
import { DRY_RUN, would } from "../../base/command_line/dry_run.ts";
import { checkAdmin } from "../check_admin.ts";
import { announceLosses } from "../../../services/jobs/announce_losses.ts";
import { TERMINAL } from "../../base/terminal_front_end.ts";

interface Options extends ConnectOptions {
  recovery?: boolean;
}

export function defineRevoke(command: Command): void {
  withConnectOptions(command)
    .argument("<node>", "the node to remove")
    .option("--recovery", "sign with the recovery key, which is read from the standard input")
    .option(...DRY_RUN)
    .details(`
Each node drops its connections on hearing of this. Copies of volumes on it
cannot be deleted from here. Admins may do this. With the recovery key, every
node can, and no stolen machine can undo that. The revocation of the founder
is final only with that key, which can also confirm it later.
Open invitations are cancelled, except one that replaces this node.

Its changes that no other node has are lost. So if it is away, this node first
reads its own vaults, for up to 30 s. After a large upload, or for a vault that
only another node uses, run lux9 vault sync on such a node beforehand.

Examples:
  lux9 mesh revoke beta
  lux9 mesh revoke alpha --recovery
  lux9 invite --replace beta     a new machine gets its name`)
    .action(revoke);
}

async function revoke(node: string, { recovery, ...options }: Options): Promise<void> {
  if (options.dryRun) {
    await checkAdmin(options, [node], recovery);
    const ending = await withMesh(options, async (tree) => {
      await warnBeforeRevocation(tree, node);
      await announceLosses(TERMINAL, tree, { kind: "mesh", words: ["revoke", node] });
      return invitationsEndingWith(await meshStatusOf(tree), node);
    });
    return would([`remove ${node} from the mesh`, ...ending.map(({ id }) => `cancel the invitation ${id}`)]);
  }
  const words = await recoveryWords(recovery);
  await withMesh(options, async (tree) => {
    await warnBeforeRevocation(tree, node);
    const ending = invitationsEndingWith(await meshStatusOf(tree), node);
    await withVaultWarnings(tree, ["revoke", node], () => orderMesh(tree, ["revoke", node, ...words]));
    print(`${visible(node)} is removed from the mesh`);
    reportCancelled(ending);
    await warnAfterRevocation(tree, node);
  });
}
