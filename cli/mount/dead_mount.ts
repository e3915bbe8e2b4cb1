import { unmount } from "./unmount.ts";
import { mountedAt } from "../../servers/host/mounts/mount_table.ts";
import { waitForMount } from "./mounts.ts";
import { pollUntil } from "../../lib/async/poll.ts";
import { isKept9pfuse } from "./ninepfuse/mount_entry.ts";
import { warn } from "../base/output.ts";

/** A dead mount fails at once. One that takes longer than this waits for its node, ms. */
const ANSWER_MS_MAX = 3000;

/**
 * Removes a mount of Lux9 that only answers ENOTCONN, and returns whether there was one. A service manager leaves such
 * a mount when it kills the daemon together with its sweeper. `folder` is a `realFolder`.
 */
export async function clearDeadMount(folder: string): Promise<boolean> {
  const mounted = mountedAt(folder);
  if (!mounted) return false;
  // The kernel never caches statfs.
  const isDead = async () => (await statError(["-f", folder])).endsWith("not connected\n");
  if (isKept9pfuse(mounted)) {
    // Its daemon, if that still runs, replaces it as soon as the node is back.
    const isBack = async () => !await isDead() && mountedAt(folder) !== undefined;
    if (await pollUntil({ timeoutMs: ANSWER_MS_MAX, intervalMs: 100 }, isBack) || !mountedAt(folder)) {
      return false;
    }
  } else if (mounted.type === "fuse") {
    // A 9pfuse that was started by hand notices at its next request that the node has gone, and removes its own mount.
    return await statError([folder]) !== "" && await waitForMount(folder, false, ANSWER_MS_MAX);
  } else if (mounted.type !== "fuse.lux9" || !await isDead()) return false;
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
