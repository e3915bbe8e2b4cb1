import { accessSync, constants } from "node:fs";
import { resolve } from "node:path";
import type { Command } from "commander";
import { type Address, formatAddress } from "../../9p/mod.ts";
import { Exit } from "../exit.ts";
import { fuseCommand, mountInBackground } from "../mount/background.ts";
import { clearDeadMount } from "../mount/dead_mount.ts";
import { fuseMissing } from "../mount/fuse_missing.ts";
import { type MountOptions, waitMsOf, withListedOptions } from "../mount/options.ts";
import { mountBy, otherClient } from "../mount/other_clients.ts";
import { entriesIn, hiddenBy, neededWith, suggestedMountPoint } from "../mount/mount_point.ts";
import { isOurs, mountedAt, realFolder } from "../mount/mounts.ts";
import { plural, print, shellWord, warn } from "../output.ts";
import { findProgram, kernelHas9p } from "../programs.ts";
import { addressOf, reach, withWhere } from "../reach.ts";
import { progress } from "../terminal/mod.ts";

export function define(command: Command): void {
  withWhere(command)
    .argument("<dir>", "an empty folder of this machine")
    .option("--with <way>", "fuse, 9pfuse or v9fs (default: fuse where it works, else v9fs)")
    .option("--wait <seconds>", "how long programs wait for a node that is away (default: 60)")
    .option("--allow-other", "let other users in, as far as permission bits allow")
    .option("--read-only", "refuse all changes")
    .option("-f, --foreground", "stay until it is unmounted, and print the reasons for I/O errors")
    .option("-o, --options <list>", "for /etc/fstab: addr=, home=, aname=, wait=, allow_other, ro")
    .option("--dry-run", "print the command instead of running it")
    .addHelpText(
      "after",
      `
fuse is Lux9's own client: it needs no root, and outlasts restarts of the node. 9pfuse is plan9port's.
v9fs is the kernel's, and needs root.

Examples:
  mkdir -p ~/tree && lux9 mount ~/tree
  lux9 mount --aname /data --wait 600 ~/data
  sudo lux9 mount --with v9fs --home ~me/.local/share/lux9 /mnt/lux9
  lux9 mount -a 'tcp!127.0.0.1!5640' /mnt/lux9`,
    )
    .action(async (dir: string, options: MountOptions) => {
      if (!options.dryRun) await clearDeadMount(realFolder(dir));
      const mount = await prepareMount(realFolder(dir), withListedOptions(options));
      await mount();
    });
}

/** Checks all that needs no node, and returns what mounts. `folder` is a `realFolder`. */
export async function prepareMount(folder: string, options: MountOptions): Promise<() => Promise<void>> {
  checkFolder(folder, options);
  const address = absolute(addressOf(options));
  const other = usesFuse(options) ? undefined : await otherClient(address, folder, options);
  if (!other) checkAccess(folder, constants.W_OK);
  if (!other && await standsForV9fs(options)) options = { ...options, allowOther: true };
  const announce = () => {
    progress.end();
    const how = `with ${other?.name ?? "fuse"}. To unmount it: lux9 umount ${shellWord(folder)}`;
    print(`${formatAddress(address)} is mounted on ${folder} ${how}`);
  };
  return async () => {
    if (options.dryRun) {
      const words = other ? [other.program, ...other.args] : fuseCommand(address, folder, options);
      return print(words.map(shellWord).join(" "));
    }
    if (options.foreground) {
      const { serveMount } = await import("../mount/daemon.ts");
      return await serveMount(address, folder, options, announce);
    }
    // A mount of a node that does not answer would hang whoever looks at the folder.
    await (await reach(options))[Symbol.asyncDispose]();
    await (other ? mountBy(other, folder) : mountInBackground(address, folder, options));
    announce();
  };
}

function usesFuse(options: MountOptions): boolean {
  waitMsOf(options);
  const needsFuse = options.wait !== undefined || options.allowOther || options.readOnly ||
    options.foreground;
  if (options.with === "9pfuse" || options.with === "v9fs") {
    if (!needsFuse) return false;
    throw new Exit(
      "usage",
      `--wait, --allow-other, --read-only and --foreground do not work with ${options.with}`,
    );
  }
  if (options.with !== undefined && options.with !== "fuse") {
    throw new Exit("usage", `--with ${options.with}: write fuse, 9pfuse or v9fs`);
  }
  const missing = fuseMissing();
  if (missing !== undefined && (needsFuse || options.with === "fuse")) throw new Exit("failed", missing);
  return missing === undefined;
}

/** Version 0.1.0 mounts by v9fs here, which lets other users in. Scripts rely on that. */
async function standsForV9fs(options: MountOptions): Promise<boolean> {
  const isPlain = options.with === undefined && !options.foreground;
  return isPlain && Deno.uid() === 0 && !findProgram("9pfuse") && (await kernelHas9p()).has;
}

/** The daemon leaves the working directory. */
function absolute(address: Address): Address {
  return address.net === "unix" ? { ...address, path: resolve(address.path) } : address;
}

/** Root may mount on any folder, also of a read-only file system. */
function checkAccess(folder: string, mode: number): void {
  try {
    if (Deno.uid() !== 0) accessSync(folder, mode);
  } catch {
    throw new Exit("failed", `You have no permission to mount on ${folder}: choose a folder of your own`);
  }
}

function checkFolder(folder: string, { home }: MountOptions): void {
  const there = mountedAt(folder);
  if (there) {
    const advice = isOurs(there) ? "unmount it first with lux9 umount" : "choose another folder";
    throw new Exit("failed", `${folder} is already a mount point (${there.type}): ${advice}`);
  }
  try {
    if (!Deno.statSync(folder).isDirectory) throw new Exit("failed", `${folder} is not a folder`);
  } catch (thrown) {
    if (thrown instanceof Deno.errors.NotFound) {
      throw new Exit(
        "failed",
        `The folder ${folder} does not exist: make it with mkdir -p ${shellWord(folder)}`,
      );
    }
    throw thrown;
  }
  const needed = neededWith(home);
  const hidden = hiddenBy(folder, needed);
  if (hidden) {
    const advice = suggestedMountPoint(needed);
    throw new Exit(
      "failed",
      `A mount on ${folder} would hide ${hidden.what} (${hidden.path}): choose another folder, such as ${advice}`,
    );
  }
  checkAccess(folder, constants.R_OK);
  const entries = entriesIn(folder);
  if (entries > 0) {
    warn(
      `${folder} is not empty: its contents (${
        plural(entries, "name")
      }) are hidden while the tree is mounted`,
    );
  }
}
