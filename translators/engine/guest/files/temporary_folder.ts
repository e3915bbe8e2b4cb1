import { mem } from "../../../../9p/memory/mod.ts";
import { Errno, errnoOf } from "../../../../os/mod.ts";
import type { Preopen } from "../../../wasi/mod.ts";
import { GUEST_CALL } from "../../protocol/remote_files.ts";
import { RunStop } from "../stop.ts";
import { FILE_TIME_SEC } from "./read_only_tree.ts";

/** An empty /tmp in memory, for one run. */
export function temporaryFolder(bytesMax: number): Preopen {
  let micros = 0;
  // Libraries take files of the same size and time for equal, so each change is a microsecond later.
  const clock = () => ({ sec: FILE_TIME_SEC + Math.floor(++micros / 1e6), nsec: micros % 1e6 * 1000 });
  const files = mem({ bytesMax, clock });
  const server: typeof files = {
    ...files,
    write(...args) {
      try {
        return files.write!(...args);
      } catch (thrown) {
        if (errnoOf(thrown) !== Errno.ENOSPC) throw thrown;
        // A guest that ignored the errno would go on with a truncated file.
        throw new RunStop(
          "output",
          `Its temporary folder is full: the limit is ${bytesMax} bytes. Raise limits.memory in its manifest.yaml`,
        );
      }
    },
  };
  return { guestPath: "/tmp", server, root: files.attach("", GUEST_CALL), writable: true, call: GUEST_CALL };
}
