/**
 * Landlock refuses a granted path on file systems that open another file in its place, as eCryptfs does, or that make a new inode at
 * each lookup, as 9p without a cache does. A list of such file systems would be incomplete, so the launcher tries the paths.
 */
import { access, constants } from "node:fs/promises";
import { AT, OPEN } from "../../../os/libc/mod.ts";
import { Errno, errnoOf } from "../../../os/mod.ts";
import { addLandlock, landlockAbi, type PathRule } from "./landlock.ts";
import { Launch } from "./launch.ts";
import { Steps } from "./launcher.ts";
import { existingRules } from "./paths.ts";
import { ARGUMENT } from "./seccomp.ts";

/** One rule on each file system. It leaves out devices and pipes, and paths that the node may not read either. */
export async function rulesToProbe(rules: readonly PathRule[]): Promise<PathRule[]> {
  const byDevice = new Map<number | undefined, PathRule>();
  for (const rule of rules) {
    if (byDevice.has(rule.device) || !rule.isFolder && !(await Deno.stat(rule.path)).isFile) continue;
    await access(rule.path, constants.R_OK).then(() => byDevice.set(rule.device, rule), () => {});
  }
  return [...byDevice.values()];
}

/** Steps that open these paths, to follow `addLandlock`. `free` are the launcher's free descriptors, the lowest first. */
export function addProbes(steps: Steps, rules: readonly PathRule[], [opened]: readonly number[]): void {
  for (const { path } of rules) {
    const explanation = `Landlock refuses ${path} although it is granted. Move it to another file system: ` +
      "Landlock does not work on eCryptfs, or on some shared folders of virtual machines. Opening it failed";
    steps.add(explanation, "openat", AT.FDCWD, path, OPEN.NONBLOCK, 0);
    steps.add(`Close ${path}`, "close", opened);
  }
}

/** The paths that no confined process can use, one for each file system. The kernel must have Landlock. */
export async function pathsThatLandlockRefuses(paths: readonly string[]): Promise<string[]> {
  const refused: string[] = [];
  for (const rule of await rulesToProbe(await existingRules(paths, "read"))) {
    if (await isRefused(rule)) refused.push(rule.named);
  }
  return refused;
}

async function isRefused(rule: PathRule): Promise<boolean> {
  using launch = await Launch.start(new Map());
  const steps = new Steps();
  await launch.addClosingInherited(steps);
  steps.add("Forbid new privileges", "prctl", ARGUMENT.PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0);
  addLandlock(steps, landlockAbi(), [rule], [0, 1]);
  addProbes(steps, [rule], [0]);
  steps.add("Exit", "exit_group", 0);
  try {
    await launch.run(steps);
    return false;
  } catch (thrown) {
    if (errnoOf(thrown) === Errno.EACCES) return true;
    throw thrown;
  } finally {
    await launch.exited;
  }
}
