import { accessSync, constants } from "node:fs";
import { resolve } from "node:path";
import { type Address, formatAddress } from "../../9p/mod.ts";
import { Exit } from "../base/exit.ts";
import { fuseCommand, mountInBackground } from "./background.ts";
import { fuseMissing } from "./fuse_missing.ts";
import { type MountOptions, waitMsOf } from "./options.ts";
import { find9pfuse, WARNING_OF_9PFUSE } from "./ninepfuse/program.ts";
import { isSameMount } from "./ninepfuse/mount_entry.ts";
import { mountBy, v9fsCommand } from "./v9fs.ts";
import { entriesIn, hiddenBy, neededWith, suggestedMountPoint } from "./mount_point.ts";
import { log } from "./log.ts";
import { isOurs } from "./mounts.ts";
import { mountedAt } from "../../servers/host/mounts/mount_table.ts";
import { print, shellWord, warn } from "../base/output.ts";
import { counted } from "../../lib/text/counted.ts";
import { addressOf, connectToNode } from "../base/connect.ts";
import { progress } from "../base/terminal/mod.ts";

const ANSWER_MS_MAX = 10_000;

/** Makes the checks that need no node, and returns the function that mounts. `folder` is a `realFolder`. */
export async function prepareMount(folder: string, options: MountOptions): Promise<() => Promise<void>> {
  // Scripts mount again after a restart of the node, although the mount has returned by itself.
  const isMounted = options.with === "9pfuse" && !options.foreground &&
    isSameMount(folder, absolute(addressOf(options)), options);
  if (!isMounted) checkFolder(folder, options);
  const address = absolute(addressOf(options));
  const way = wayOf(options);
  if (way === "v9fs" && options.containLinks) {
    throw new Exit(
      "usage",
      "v9fs would follow the folder's symlinks to files of this machine. Install fuse3 and leave out --with, or add --no-contain-links",
    );
  }
  const v9fs = way === "v9fs" ? await v9fsCommand(address, folder, options) : undefined;
  if (!v9fs && !isMounted) checkAccess(folder, constants.W_OK);
  const announce = () => {
    progress.end();
    const how = `with ${way}. To unmount it: lux9 umount ${shellWord(folder)}`;
    print(`${options.source ?? formatAddress(address)} is mounted on ${folder} ${how}`);
    // A daemon in the background has lost its standard error by now.
    if (way === "9pfuse") (options.foreground ? log : warn)(WARNING_OF_9PFUSE);
  };
  return async () => {
    if (options.dryRun) {
      const words = v9fs ? [v9fs.program, ...v9fs.args] : fuseCommand(address, folder, options);
      return print(words.map(shellWord).join(" "));
    }
    if (options.allowStale) await checkIsNode(address, options);
    if (options.foreground && way === "9pfuse") {
      const { keepMounted } = await import("./ninepfuse/keep_mounted.ts");
      return await keepMounted(address, folder, options, announce);
    }
    if (options.foreground) {
      const { serveMount } = await import("./daemon.ts");
      return await serveMount(address, folder, options, announce);
    }
    // A mount of a node that does not answer would hang every program that looks at the folder.
    await (await connectToNode(options))[Symbol.asyncDispose]();
    if (!isMounted) await (v9fs ? mountBy(v9fs, folder) : mountInBackground(address, folder, options));
    announce();
  };
}

/** Another server would take the suffix that stands for `--allow-stale` as a part of the tree's name. */
async function checkIsNode(address: Address, options: MountOptions): Promise<void> {
  await using tree = await connectToNode(options);
  // Only a node says which file its root is. Other servers refuse the question with various errors.
  if (await tree.root.identity(AbortSignal.timeout(ANSWER_MS_MAX)).catch(() => undefined)) return;
  throw new Exit(
    "usage",
    `--allow-stale works only with a Lux9 node, and ${
      formatAddress(address)
    } does not answer as one: leave it out`,
  );
}

/** Throws if the options do not fit the client, or a prerequisite of FUSE is missing. */
function wayOf(options: MountOptions): "fuse" | "9pfuse" | "v9fs" {
  waitMsOf(options);
  const hasOwnOptions = options.wait !== undefined || options.allowOther || options.readOnly;
  const needsFuse = hasOwnOptions || options.foreground;
  if (options.with === "9pfuse") {
    if (hasOwnOptions) {
      throw new Exit("usage", "--wait, --allow-other and --read-only do not work with 9pfuse");
    }
    find9pfuse();
    return "9pfuse";
  }
  if (options.with === "v9fs") {
    if (!needsFuse) return "v9fs";
    throw new Exit("usage", "--wait, --allow-other, --read-only and --foreground do not work with v9fs");
  }
  if (options.with !== undefined && options.with !== "fuse") {
    throw new Exit("usage", `--with ${options.with}: write fuse, 9pfuse or v9fs`);
  }
  const missing = fuseMissing();
  if (missing !== undefined && (needsFuse || options.with === "fuse")) throw new Exit("failed", missing);
  return missing === undefined ? "fuse" : "v9fs";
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

/** Throws unless a tree can be mounted on the folder. */
export function checkFolder(folder: string, { home }: MountOptions): void {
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
        counted(entries, "name")
      }) are hidden while the tree is mounted`,
    );
  }
}
