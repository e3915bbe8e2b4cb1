import type { Command } from "../base/command_line/command.ts";
import { Exit } from "../base/exit.ts";
import { mountedAt, realFolder } from "../../servers/host/mounts/mount_table.ts";
import { unmount } from "./unmount.ts";
import { print } from "../base/output.ts";
import { DRY_RUN, would } from "../base/command_line/dry_run.ts";

export function define(command: Command): void {
  command
    .argument("<dir>", "the mount point")
    .option("-l, --lazy", "detach it now, although it is busy; the mount ends when it is no longer used")
    .option(...DRY_RUN)
    .details(`
This unmounts a folder of this machine. To remove a bind or an import inside the node's tree, use lux9 unmount.

Examples:
  lux9 umount ~/tree
  lux9 umount --lazy ~/tree`)
    .action(umount);
}

async function umount(dir: string, { lazy, dryRun }: { lazy?: boolean; dryRun?: boolean }): Promise<void> {
  const folder = realFolder(dir);
  if (!mountedAt(folder)) {
    throw new Exit(
      "failed",
      `Nothing is mounted on ${folder}. To remove a bind or an import inside the node's tree, use lux9 unmount`,
    );
  }
  if (dryRun) return would([`unmount ${folder}`]);
  await unmount(folder, lazy ?? false);
  print(`Unmounted ${folder}`);
}
