import type { Command } from "../command_line/command.ts";
import { control } from "../control.ts";
import { isOurs, mountedAt, realFolder } from "../mount/mounts.ts";
import { shellWord } from "../output.ts";
import { type Where, withWhere } from "../reach.ts";

export function define(command: Command): void {
  withWhere(command)
    .argument("<old-or-new>", "the path of the mount, or the source that was bound or imported there")
    .argument("[new]", "the path of the mount, if the source is mounted at several")
    .details(`
This removes mounts inside the node's tree. To unmount a folder of this machine, use lux9 umount.

Examples:
  lux9 unmount /photos
  lux9 unmount /data/mine /data/shared`)
    .action(unmount);
}

async function unmount(first: string, second: string | undefined, options: Where): Promise<void> {
  try {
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
