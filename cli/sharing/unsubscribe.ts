import type { Command } from "../base/command_line/command.ts";
import { Exit } from "../base/exit.ts";
import { homeOf } from "../base/home.ts";
import { placementOf, placementToRestore, removeShownFolder, restoreFolder } from "./placements/mod.ts";
import { orderIfKept, warnOfMissing } from "../mesh/last_copy.ts";
import { meshStatusOf, orderMesh } from "../../services/jobs/mesh/order_mesh.ts";
import { withMesh } from "../mesh/with_mesh.ts";
import { print, visible } from "../base/output.ts";
import { type ConnectOptions, withConnectOptions } from "../base/connect.ts";
import { DRY_RUN, refuse, would } from "../base/command_line/dry_run.ts";
import { announceLosses } from "../../services/jobs/announce_losses.ts";
import { exactName, findShare } from "../../lib/text/mesh_names.ts";
import { TERMINAL } from "../base/terminal_front_end.ts";

interface Options extends ConnectOptions {
  drop?: boolean;
  yes?: boolean;
  restore?: boolean;
}

export function define(command: Command): void {
  withConnectOptions(command)
    .argument("<volume>", "a shared volume that has a replica here")
    .option("--drop", "delete the replica, with its history and snapshots")
    .option("--yes", "with --drop: also if no connected node has all changes and contents")
    .option("--restore", "after --in-place: make the folder a plain one, with the volume's files")
    .option(...DRY_RUN)
    .details(`
The replica stops syncing, and stays on this node unless you pass --drop.
--drop also removes a folder that shows the volume, unless --restore is given.

Examples:
  lux9 unsubscribe notes
  lux9 unsubscribe photos --drop
  lux9 unsubscribe Documents --restore`)
    .action(unsubscribe);
}

async function unsubscribe(
  volume: string,
  { drop, yes, restore, ...connectOptions }: Options,
): Promise<void> {
  if (restore && connectOptions.addr !== undefined) {
    throw new Exit("usage", "--restore needs a node of this machine: name it with --home, without --addr");
  }
  await withMesh(connectOptions, async (tree) => {
    const home = connectOptions.addr === undefined ? homeOf(connectOptions.home) : undefined;
    const { volumes } = await meshStatusOf(tree);
    let name = restore ? volume : findShare(volumes, volume).name;
    const options = drop ? ["drop"] : [];
    if (restore) {
      const { placement, shared } = await placementToRestore(tree, home!, volume);
      if (shared) {
        await announceLosses(TERMINAL, tree, {
          kind: "mesh",
          words: ["unsubscribe", shared.name, ...options],
        });
      }
      if (connectOptions.dryRun) would([`make ${placement.folder} a plain folder`]);
      else await restoreFolder(tree, home!, placement);
      if (shared === undefined && !drop) return;
      name = shared?.name ?? volume;
    } else await announceLosses(TERMINAL, tree, { kind: "mesh", words: ["unsubscribe", name, ...options] });
    const shared = (await meshStatusOf(tree)).volumes.find((one) => one.name === name);
    if (connectOptions.dryRun) {
      if (!shared?.here) {
        refuse(
          `This node has no replica of a shared volume ${name}: see lux9 mesh status. One that it has unsubscribed from is deleted by lux9 volume rm`,
        );
      }
      const shown = drop && !restore ? placementOf(home, shared.volume) : undefined;
      return would([
        `${drop ? "delete" : "stop syncing"} the replica of ${name} here`,
        ...shown ? [`remove the folder ${shown.folder}`] : [],
      ]);
    }
    const words = ["unsubscribe", shared ? exactName(volumes, shared) : name, ...options];
    if (drop && !yes) await orderIfKept(tree, name, words, "--drop deletes the replica permanently");
    else await orderMesh(tree, words);
    print(`The replica of ${visible(name)} here is ${drop ? "deleted" : "on its own from now on"}`);
    if (!drop) return warnOfMissing(shared, `lux9 subscribe ${name} --contents whole`);
    if (shared?.here?.isThin) print("Its thin folder keeps its files");
    const placement = placementOf(home, shared?.volume);
    if (placement === undefined) return;
    await removeShownFolder(home!, placement);
    print(`The folder ${visible(placement.folder)} is removed with it`);
  });
}
