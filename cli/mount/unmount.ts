import { Exit } from "../base/exit.ts";
import type { Mounted } from "../../servers/host/mod.ts";
import { findFusermount } from "./fuse_missing.ts";
import { isFuse, isOurs, waitForMount } from "./mounts.ts";
import { mountedAt } from "../../servers/host/mounts/mount_table.ts";
import { shellWord } from "../base/output.ts";
import { findTool, run } from "../base/system_tools.ts";

/** How long unmounting may take, ms. */
const UMOUNT_MS_MAX = 10_000;

/** `folder` is a `realFolder`. */
export async function unmount(
  folder: string,
  lazy: boolean,
  ifBusy = "stop it, or pass --lazy",
): Promise<void> {
  const mounted = mountedAt(folder);
  if (!mounted) throw new Exit("failed", `Nothing is mounted on ${folder}`);
  const { program, args } = wayOff(mounted, lazy);
  const { code, text } = await run(program, args);
  if (code !== 0) {
    if (Deno.uid() !== 0 && !isFuse(mounted)) {
      // umount(8) gives other users misleading messages, such as that there is no such file.
      const byHand = [program, ...args].map(shellWord).join(" ");
      throw new Exit(
        "failed",
        `${folder} was mounted with v9fs, and unmounting it needs root: sudo ${byHand}`,
      );
    }
    const reason = text.replace(/\.$/, "") || `${program} failed with exit code ${code}`;
    // Only the end is the cause: the message also has the folder's name.
    const advice = /busy$/i.test(reason) ? `: a program uses it; ${ifBusy}` : "";
    throw new Exit("failed", `${reason}${advice}`);
  }
  // Something else may have been mounted below this one.
  if (!lazy && !await waitForMount(folder, false, UMOUNT_MS_MAX)) {
    throw new Exit("failed", `${folder} is still a mount point after ${UMOUNT_MS_MAX / 1000} s`);
  }
}

/** A FUSE mount is its user's to take off; the kernel's is root's. */
function wayOff(mounted: Mounted, lazy: boolean): { program: string; args: string[] } {
  const { path, type } = mounted;
  if (!isOurs(mounted)) {
    throw new Exit("failed", `${path} is a mount of type ${type}, not a mount of lux9: use umount(8)`);
  }
  const fusermount = isFuse(mounted) ? findFusermount() : undefined;
  if (fusermount) return { program: fusermount, args: ["-u", ...(lazy ? ["-z"] : []), path] };
  return { program: findTool("umount") ?? "umount", args: [...(lazy ? ["-l"] : []), path] };
}
