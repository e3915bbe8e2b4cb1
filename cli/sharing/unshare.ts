import type { Command } from "../base/command_line/command.ts";
import type { Tree } from "../../9p/mod.ts";
import { Exit } from "../base/exit.ts";
import { homeOf } from "../base/home.ts";
import { placementToRestore, restoreFolder } from "./placements/mod.ts";
import { warnOfMissing } from "../mesh/last_copy.ts";
import { meshStatusOf, orderMesh } from "../../services/jobs/mesh/order_mesh.ts";
import { withMesh } from "../mesh/with_mesh.ts";
import { note, print, visible } from "../base/output.ts";
import { type ConnectOptions, withConnectOptions } from "../base/connect.ts";
import type { VolumeStatus } from "../../services/mesh/mod.ts";
import { DRY_RUN, refuse, would } from "../base/command_line/dry_run.ts";
import { announceLosses } from "../../services/jobs/announce_losses.ts";
import { exactName, findShare } from "../../lib/text/mesh_names.ts";
import { TERMINAL } from "../base/terminal_front_end.ts";

export function define(command: Command): void {
  withConnectOptions(command)
    .argument("<volume>", "a shared volume")
    .option("--restore", "after share --in-place: make the folder a plain one, with the volume's files")
    .option(...DRY_RUN)
    .details(
      "\nAll replicas stay where they are, and are on their own from then on.\n\nExamples:\n  lux9 unshare notes\n  lux9 unshare Documents --restore",
    )
    .action(unshare);
}

async function unshare(
  volume: string,
  { restore, ...options }: ConnectOptions & { restore?: boolean },
): Promise<void> {
  if (restore && options.addr !== undefined) {
    throw new Exit("usage", "--restore needs a node of this machine: name it with --home, without --addr");
  }
  await withMesh(options, async (tree) => {
    const { volumes, node } = await meshStatusOf(tree);
    let name = restore ? volume : findShare(volumes, volume).name;
    if (restore) {
      const home = homeOf(options.home);
      const { placement, shared } = await placementToRestore(tree, home, volume);
      if (shared !== undefined) {
        await checkMayUnshare(tree, shared);
        await announceLosses(TERMINAL, tree, { kind: "mesh", words: ["unshare", shared.name] });
      }
      if (options.dryRun) return would([`make ${placement.folder} a plain folder, and stop sharing it`]);
      await restoreFolder(tree, home, placement);
      if (shared === undefined) return;
      name = shared.name;
    } else await announceLosses(TERMINAL, tree, { kind: "mesh", words: ["unshare", name] });
    const before = (await meshStatusOf(tree)).volumes.find((one) => one.name === name);
    if (options.dryRun) {
      await checkMayUnshare(tree, before ?? refuse(`No volume ${name} is shared: see lux9 mesh status`));
      return would([`stop sharing the volume ${name}; all replicas stay`]);
    }
    await orderMesh(tree, ["unshare", before ? exactName(volumes, before) : name]);
    print(`The volume ${visible(name)} is not shared any more`);
    const others = before?.holders.filter((holder) => holder !== node) ?? [];
    if (others.length > 1) {
      note(
        `It no longer syncs with any of ${others.join(", ")}. To keep some of them: lux9 share ${
          before!.here?.name ?? name
        } --with NODES`,
      );
    }
    warnOfMissing(before, `share it again, and run lux9 subscribe ${name} --contents whole`);
  });
}

async function checkMayUnshare(tree: Tree, { name, sharer }: VolumeStatus): Promise<void> {
  const { node, role } = await meshStatusOf(tree);
  if (role === "admin" || sharer === node) return;
  throw new Exit(
    "failed",
    `Only ${sharer} or an admin can end the share of ${name}. For a plain folder here: lux9 unsubscribe ${name} --restore`,
  );
}
