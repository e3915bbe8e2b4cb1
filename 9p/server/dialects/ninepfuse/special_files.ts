import { NineError } from "../../../../os/mod.ts";
import { Qt } from "../../../qid.ts";
import { isSpecial } from "../special_files.ts";
import type { Fid } from "../../fid.ts";
import type { Session } from "../../session.ts";
import { inodes } from "./kernel_inode.ts";

/**
 * Refuses to open a special file for 9pfuse, which has shown it as a regular one. A program that waits for a pipe there
 * could not even be killed. The errno is one that 9pfuse knows.
 */
export function checkOpenable({ server }: Session, fid: Fid): void {
  if (!isSpecial(inodes.get(fid)?.mode ?? 0)) return;
  throw new NineError(
    "EACCES",
    server.qid(fid.node).type & Qt.SYMLINK
      ? "9pfuse can open only a relative link to a regular file in the same folder or volume: mount without --with"
      : "9pfuse cannot open a pipe, socket or device: use lux9 cat, or mount without --with",
  );
}
