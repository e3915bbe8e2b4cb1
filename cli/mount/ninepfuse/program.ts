import { Exit } from "../../exit.ts";
import { findTool } from "../../system_tools.ts";
import { findFusermount, fuseMissing } from "../fuse_missing.ts";

/** Faults of 9pfuse itself, which neither a server nor a mount option can prevent. */
export const HAZARDS_OF_9PFUSE: readonly string[] = [
  "Through 9pfuse, times are whole seconds, so make misses an edit in the second of its last build: use make -B, or mount without --with",
  "Through 9pfuse, writing to another machine takes a round trip for each 4 KiB: copy large files with lux9 put",
  "Through 9pfuse, only relative links to files are listed, so tar, cp -r and rsync miss other links and special files: mount without --with to copy them",
  "Through 9pfuse, > and cp seem to succeed when the node refuses a policy or document with a typo: check lux9 status, or save with lux9 put",
];

/** The paths of 9pfuse and of the helper that it mounts with, which it needs even as root. Throws if something is missing. */
export function find9pfuse(): { program: string; fusermount: string } {
  const program = findTool("9pfuse");
  const fusermount = findFusermount();
  if (!program || !fusermount) {
    throw new Exit(
      "failed",
      "9pfuse is part of plan9port (https://9fans.github.io/plan9port/): build it, put its bin/ on PATH, and install " +
        "fuse3 (Debian: apt-get install fuse3)",
    );
  }
  const missing = fuseMissing();
  if (missing !== undefined) throw new Exit("failed", missing);
  return { program, fusermount };
}
