import { mkdirSync } from "node:fs";
import type { Command } from "../base/command_line/command.ts";
import { joinByCommas } from "../base/command_line/option_values.ts";
import { exists } from "../../os/mod.ts";
import { clearDeadMount } from "./dead_mount.ts";
import { realFolder } from "../../servers/host/mounts/mount_table.ts";
import { type MountOptions, withListedOptions } from "./options.ts";
import { prepareMount } from "./prepare_mount.ts";
import { withConnectOptions } from "../base/connect.ts";
import { Exit } from "../base/exit.ts";
import { shellWord, visible, warn } from "../base/output.ts";

export function define(command: Command): void {
  withConnectOptions(command)
    .argument("<dir>", "an empty folder of this machine, or NODE:PATH for a folder of another node")
    .argument("[folder]", "after NODE:PATH: where to mount it; it is made if it is missing")
    .option("--with <way>", "fuse, 9pfuse or v9fs (default: fuse where it works, else v9fs)")
    .option("--wait <seconds>", "how long programs wait for an offline node (default: 60)")
    .option("--allow-other", "let other users in, as far as permission bits allow")
    .option("--read-only", "refuse all changes")
    .option(
      "--allow-stale",
      "faster below /n: what you see is at most a second old, and you always see your own changes",
    )
    .option("--contain-links", "refuse your own symlinks too, if they may lead out of the mount")
    .option("--no-contain-links", "let programs follow other nodes' symlinks to files of this machine")
    .option("-f, --foreground", "stay until it is unmounted, and print the reasons for I/O errors")
    .option(
      "-o, --options <list>",
      "for /etc/fstab: addr=, home=, aname=, wait=, allow_other, allow_stale, ro",
      joinByCommas,
    )
    .option("--dry-run", "print the command instead of running it")
    .details(`
fuse is Lux9's own client: it needs no root, and outlasts restarts of the node. 9pfuse is plan9port's,
and is started again when the node has restarted. v9fs is the kernel's, and needs root.

Examples:
  mkdir -p ~/tree && lux9 mount ~/tree
  lux9 mount alpha:/project ~/project      after lux9 serve --allow on alpha
  lux9 mount --aname /data --wait 600 ~/data
  sudo lux9 mount --with v9fs --home ~me/.local/share/lux9 /mnt/lux9
  lux9 mount -a 'tcp!127.0.0.1!5640' /mnt/lux9`)
    .action((first: string, second: string | undefined, typed: MountOptions) => {
      const options = withListedOptions(typed);
      if (second === undefined && /^[\w.-]+:/.test(first) && !exists(first)) {
        const typedWord = visible(shellWord(first));
        throw new Exit(
          "usage",
          `There is no folder ${typedWord}. For another node's folder, add where to mount it: lux9 mount ${typedWord} FOLDER`,
        );
      }
      return second === undefined ? mountTree(first, options) : mountNodeFolder(first, second, options);
    });
}

async function mountTree(dir: string, options: MountOptions): Promise<void> {
  if (!options.dryRun) await clearDeadMount(realFolder(dir));
  const mount = await prepareMount(realFolder(dir), options);
  await mount();
}

async function mountNodeFolder(source: string, dir: string, options: MountOptions): Promise<void> {
  const { findNodeFolder } = await import("./node_folder.ts");
  const { aname, warning } = await findNodeFolder(source, options);
  if (!options.dryRun) {
    await clearDeadMount(realFolder(dir));
    if (!exists(dir)) mkdirSync(dir, { recursive: true });
  }
  if (warning) warn(warning);
  await mountTree(dir, { ...options, aname, source, containLinks: options.containLinks ?? true });
}
