import { PROGRAM_ROOT } from "../../../os/mod.ts";
import { Exit } from "../../base/exit.ts";
import { findTool } from "../../base/system_tools.ts";
import { findFusermount, fuseMissing } from "../fuse_missing.ts";

/** 9pfuse has faults that neither a server nor a mount option can prevent. */
export const WARNING_OF_9PFUSE: string =
  "Through 9pfuse, git fails on symbolic links, Ubuntu's cat prints nothing for streams, and some faults are silent: " +
  `see ${PROGRAM_ROOT}/docs/reference/mounting.md#9pfuse`;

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
