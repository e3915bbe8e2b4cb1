import { unmount } from "./unmount.ts";
import { mountedAt } from "./mounts.ts";
import { warn } from "../output.ts";

/** A dead mount fails at once. One that takes longer than this waits for its node, ms. */
const ANSWER_MS_MAX = 3000;

/**
 * Removes a mount of Lux9 that only answers ENOTCONN, and returns whether there was one. A service manager leaves such
 * a mount when it kills the daemon together with its sweeper. `folder` is a `realFolder`.
 */
export async function clearDeadMount(folder: string): Promise<boolean> {
  if (mountedAt(folder)?.type !== "fuse.lux9") return false;
  // Another process asks, since it can be stopped. The kernel never caches statfs.
  const { stderr } = await new Deno.Command("stat", {
    args: ["-f", folder],
    env: { LC_ALL: "C" },
    stdin: "null",
    stdout: "piped",
    stderr: "piped",
    signal: AbortSignal.timeout(ANSWER_MS_MAX),
  }).spawn().output();
  if (!new TextDecoder().decode(stderr).endsWith("not connected\n")) return false;
  await unmount(folder, true);
  warn(`Removed the disconnected mount on ${folder}`);
  return true;
}
