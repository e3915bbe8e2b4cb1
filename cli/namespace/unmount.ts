import type { Command } from "../base/command_line/command.ts";
import { control } from "../base/control.ts";
import { isOurs } from "../mount/mounts.ts";
import { mountedAt, realFolder } from "../../servers/host/mounts/mount_table.ts";
import { shellWord } from "../base/output.ts";
import { type ConnectOptions, connectToNode, withConnectOptions } from "../base/connect.ts";
import { DRY_RUN, refuse, would } from "../base/command_line/dry_run.ts";
import { cleanPath } from "../base/tree_paths.ts";

export function define(command: Command): void {
  withConnectOptions(command)
    .argument("<old-or-new>", "the path of the mount, or the source that was bound or imported there")
    .argument("[new]", "the path of the mount, if the source is mounted at several")
    .option(...DRY_RUN)
    .details(`
This removes mounts inside the node's tree. To unmount a folder of this machine, use lux9 umount.

Examples:
  lux9 unmount /photos
  lux9 unmount /data/mine /data/shared`)
    .action(unmount);
}

async function unmount(first: string, second: string | undefined, options: ConnectOptions): Promise<void> {
  try {
    if (options.dryRun) return await preview(second ?? first, second && first, options);
    await control(["unmount", first, ...(second === undefined ? [] : [second])], options);
  } catch (thrown) {
    const mounted = mountedAt(realFolder(first));
    if (thrown instanceof Error && mounted && isOurs(mounted)) {
      thrown.message += `. To unmount that folder of this machine, use lux9 umount ${
        shellWord(mounted.path)
      }`;
    }
    throw thrown;
  }
}

async function preview(at: string, source: string | undefined, options: ConnectOptions): Promise<void> {
  await using tree = await connectToNode(options);
  const mounts: { path: string; members: { label: string }[] }[] = JSON.parse(
    await tree.readText("/ns.json"),
  );
  const path = cleanPath(at);
  const gone = mounts.filter((one) => one.path === path).flatMap(({ members }) => members)
    .filter(({ label }) => source === undefined || label === source);
  if (gone.length === 0) {
    refuse(`Nothing${source ? ` called ${source}` : ""} is mounted at ${at}: see lux9 ns`);
  }
  would(gone.map(({ label }) => `unmount ${label} from ${path}`));
}
