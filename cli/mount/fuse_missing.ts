import { reasonOf } from "../../os/mod.ts";
import { findTool } from "../base/system_tools.ts";

export function findFusermount(): string | undefined {
  return findTool("fusermount3") ?? findTool("fusermount");
}

/** Why this user cannot mount by FUSE, and what to do; undefined where nothing is missing. */
export function fuseMissing(): string | undefined {
  try {
    Deno.openSync("/dev/fuse", { read: true, write: true }).close();
  } catch (thrown) {
    const container = "or start the container with --device /dev/fuse --cap-add SYS_ADMIN";
    if (thrown instanceof Deno.errors.PermissionDenied) {
      return `This user may not open /dev/fuse: run sudo chmod 666 /dev/fuse, ${container}`;
    }
    const problem = thrown instanceof Deno.errors.NotFound
      ? "is missing"
      : `cannot be opened (${reasonOf(thrown)})`;
    return `/dev/fuse ${problem}: run sudo modprobe fuse, ${container}`;
  }
  if (Deno.uid() === 0 || findFusermount()) return undefined;
  return "fusermount3 is not installed (Debian: apt-get install fuse3)";
}
