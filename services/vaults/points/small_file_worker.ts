/** The Worker of a `SmallFileWriter`. */
import { CallChannel, type CallMessage, invoke } from "../../../lib/supervisor/mod.ts";
import { AT, c, OPEN, RENAME_NOREPLACE, SYS } from "../../../os/libc/mod.ts";
import { ignoreErrnoSync, type WorkerScope } from "../../../os/mod.ts";
import { EMPTY, path } from "../../../servers/host/libc/mod.ts";
import { partName } from "./part_name.ts";
import type { Calls, SmallFile } from "./small_file_writer.ts";

const times = new BigInt64Array(new ArrayBuffer(32));

const calls: Calls = {
  write(files, contents) {
    let at = 0;
    const failed = files.findIndex((file) =>
      !ignoreErrnoSync(
        ["ENAMETOOLONG", "EINVAL"],
        () => writeFile(file, contents.subarray(at, at += file.size)),
      )
    );
    return { count: failed < 0 ? files.length : failed, contents };
  },
};

/** Returns false, and leaves nothing behind, if any step fails. */
function writeFile({ target, uid, gid, mode, mtime }: SmallFile, bytes: Uint8Array<ArrayBuffer>): boolean {
  const from = path(partName(target, "new"), 0);
  const to = path(target, 1);
  times[0] = times[2] = BigInt(mtime.sec);
  times[1] = times[3] = BigInt(mtime.nsec);
  const fd = c.open(from, OPEN.RDWR | OPEN.CREAT | OPEN.EXCL | OPEN.CLOEXEC, 0o600);
  if (fd < 0) return false;
  // A change of the owner clears setuid, so the mode comes after it.
  const isFilled = c.pwrite(fd, bytes, bytes.length, 0) === bytes.length &&
    c.fchownat(fd, EMPTY, uid, gid, AT.EMPTY_PATH) === 0 && c.fchmod(fd, mode) === 0 &&
    c.futimens(fd, times) === 0;
  const isDone = c.close(fd) === 0 && isFilled &&
    c.renameat2(SYS.renameat2, AT.FDCWD, from, AT.FDCWD, to, RENAME_NOREPLACE) === 0;
  if (!isDone) c.unlinkat(AT.FDCWD, from, 0);
  return isDone;
}

/** Deno's types here are those of a window. */
const scope = self as unknown as WorkerScope<CallMessage, CallMessage>;
const channel = new CallChannel({
  post: (message, transfer) => scope.postMessage(message, transfer),
  serve: (call) => invoke(calls, call),
  resultTransfers: (result) => [(result as ReturnType<Calls["write"]>).contents.buffer],
});
scope.onmessage = ({ data }) => channel.receive(data);
