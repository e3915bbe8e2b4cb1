import type { Command } from "commander";
import { homeOf } from "../../home.ts";
import { placementOf, removeShownFolder } from "../../in_place/mod.ts";
import { orderIfKept } from "../../mesh/last_copy.ts";
import { meshStatusOf, orderMesh } from "../../mesh/order_mesh.ts";
import { withMesh } from "../../mesh/with_mesh.ts";
import { print, visible } from "../../output.ts";
import { type Where, withWhere } from "../../reach.ts";

interface Options extends Where {
  drop?: boolean;
  yes?: boolean;
}

export function define(command: Command): void {
  withWhere(command)
    .argument("<volume>", "a shared volume that has a copy here")
    .option("--drop", "delete the copy, with its history and snapshots")
    .option("--yes", "with --drop: also if no connected node has all changes and contents")
    .addHelpText(
      "after",
      `
The copy stays unless --drop is given, and no longer changes with the others.

Examples:
  lux9 unsubscribe notes
  lux9 unsubscribe photos --drop`,
    )
    .action(unsubscribe);
}

async function unsubscribe(volume: string, { drop, yes, ...where }: Options): Promise<void> {
  await withMesh(where, async (tree) => {
    const shared = (await meshStatusOf(tree)).volumes.find(({ name }) => name === volume);
    const words = ["unsubscribe", volume, ...drop ? ["drop"] : []];
    if (drop && !yes) await orderIfKept(tree, volume, words, "--drop deletes the copy permanently");
    else await orderMesh(tree, words);
    if (!drop || where.addr !== undefined) return;
    const home = homeOf(where.home);
    const placement = placementOf(home, shared?.volume);
    if (placement !== undefined) await removeShownFolder(home, placement);
  });
  print(`The copy of ${visible(volume)} here is ${drop ? "deleted" : "on its own from now on"}`);
}
