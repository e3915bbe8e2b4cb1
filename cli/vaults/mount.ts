import type { Command } from "../base/command_line/command.ts";
import { withConnectOptions } from "../base/connect.ts";
import { withBucket } from "./bucket_options.ts";
import { KEY_HELP } from "./client.ts";
import type { VaultMountOptions } from "./mount_points.ts";

export function defineMount(command: Command): void {
  withBucket(withConnectOptions(command))
    .argument("<vault>", "a folder, s3://BUCKET/PREFIX, or a node with the role vault")
    .argument("<dir>", "an empty folder of this machine")
    .option("--key <file>", KEY_HELP)
    .option("-f, --foreground", "stay until it is unmounted, and print the reasons for I/O errors")
    .details(`
Each volume has the directory latest, and one for each restore point and snapshot. The mount is read-only, only you can enter it,
and contents are downloaded when they are read. It needs no root, and a running node only to reach a vault node. lux9 umount ends it.

Examples:
  mkdir -p ~/backup && lux9 vault mount /media/usb ~/backup
  lux9 vault mount s3://backups/home ~/backup --endpoint URL --key paper-key`)
    .action(async (vault: string, dir: string, options: VaultMountOptions) => {
      const { mountPoints }: typeof import("./mount_points.ts") = await import(
        import.meta.resolve("./mount_points.ts")
      );
      await mountPoints(vault, dir, options);
    });
}
