import { unmount } from "./unmount.ts";
import { mountedAt } from "../../servers/host/mounts/mount_table.ts";
import { waitForMount } from "./mounts.ts";
import { warn } from "../output.ts";

/** A dead mount fails at once. One that takes longer than this waits for its node, ms. */
const ANSWER_MS_MAX = 3000;

/**
 * Removes a mount of Lux9 that only answers ENOTCONN, and returns whether there was one. A service manager leaves such
 * a mount when it kills the daemon together with its sweeper. `folder` is a `realFolder`.
 */
export async function clearDeadMount(folder: string): Promise<boolean> {
  const type = mountedAt(folder)?.type;
  // 9pfuse notices at its next request that the node has gone, and then removes its own mount.
  if (type === "fuse") {
    return await statError([folder]) !== "" && await waitForMount(folder, false, ANSWER_MS_MAX);
  }
  // The kernel never caches statfs.
  if (type !== "fuse.lux9" || !(await statError(["-f", folder])).endsWith("not connected\n")) return false;
  await unmount(folder, true);
  warn(`Removed the disconnected mount on ${folder}`);
  return true;
}

/** The complaint of stat(1), or "". Another process asks, since it can be stopped. */
async function statError(args: string[]): Promise<string> {
  const child = new Deno.Command("stat", {
    args,
    env: { LC_ALL: "C" },
    stdin: "null",
    stdout: "piped",
    stderr: "piped",
    signal: AbortSignal.timeout(ANSWER_MS_MAX),
  }).spawn();
  return new TextDecoder().decode((await child.output()).stderr);
}
