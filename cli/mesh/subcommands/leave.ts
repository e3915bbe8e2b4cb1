import type { Command } from "../../base/command_line/command.ts";
import { Exit } from "../../base/exit.ts";
import { meshStatusOf, orderMesh } from "../../../services/jobs/mesh/order_mesh.ts";
import { withMesh } from "../with_mesh.ts";
import { note, print } from "../../base/output.ts";
import { type ConnectOptions, withConnectOptions } from "../../base/connect.ts";
import { DRY_RUN, would } from "../../base/command_line/dry_run.ts";
import { announceLosses } from "../../../services/jobs/announce_losses.ts";
import { TERMINAL } from "../../base/terminal_front_end.ts";

interface Options extends ConnectOptions {
  yes?: boolean;
}

export function defineLeave(command: Command): void {
  withConnectOptions(command)
    .option("--yes", "confirm that this node leaves")
    .option(...DRY_RUN)
    .details(`
Its copies of shared volumes stay, and are on their own from then on. To come
back it needs an invitation.

Examples:
  lux9 mesh leave --yes`)
    .action(leave);
}

async function leave({ yes, ...options }: Options): Promise<void> {
  await withMesh(options, async (tree) => {
    const { mesh, node, members, isCopy, state } = await meshStatusOf(tree);
    if (isCopy && state !== "removed") {
      note(
        `Two data directories may have this key, as after a copy, so the original stays a member. If it is gone, run lux9 mesh revoke ${node} on an admin`,
      );
    }
    await announceLosses(TERMINAL, tree, { kind: "mesh", words: ["leave"] });
    if (options.dryRun) return would([`take this node out of the mesh ${mesh}`]);
    if (!yes) {
      const last = members.length === 1 ? ", which then has no node left" : "";
      throw new Exit("usage", `This takes the node out of the mesh ${mesh}${last}: confirm with --yes`);
    }
    await orderMesh(tree, ["leave"]);
    print(`This node has left the mesh ${mesh}`);
  });
}
