import type { Mounted } from "../../servers/host/mod.ts";
import { findFusermount } from "./fuse_missing.ts";

/**
 * Waits for the end of its input, or for SIGUSR1. Then it removes the mount, unless another one has taken its place. The abort
 * frees a thread of the daemon that waits inside the kernel for the daemon's own answer. The signal comes again with each thread
 * that dies (PR_SET_PDEATHSIG(2const)), and would end umount.
 */
const SWEEP = `
trap '' INT TERM HUP; trap : USR1
read -r word
trap '' USR1
[ "$word" != done ] && grep -q "^$1 [0-9]* $2 .* - fuse.lux9 " /proc/self/mountinfo || exit 0
echo 1 >"/sys/fs/fuse/connections/\${2#*:}/abort"
shift 2
exec "$@"`;

/** Such a thread would keep the input open, but the main thread's death still sends the signal. */
const WITH_SIGNAL = 'setpriv --pdeathsig USR1 true && exec setpriv --pdeathsig USR1 "$@"; exec "$@"';

/**
 * Starts a shell that unmounts if this process dies, and returns the function that dismisses it. fusermount3's
 * auto_unmount helps neither root without that program, nor a daemon that cannot die.
 */
export function startSweeper({ id, device, path }: Mounted): () => Promise<void> {
  const unmount = Deno.uid() === 0 ? ["umount", "-f", "-l", path] : [findFusermount()!, "-u", "-z", path];
  const child = new Deno.Command("/bin/sh", {
    args: ["-c", WITH_SIGNAL, "sh", "/bin/sh", "-c", SWEEP, "lux9-sweeper", id, device, ...unmount],
    stdin: "piped",
    stdout: "null",
    stderr: "null",
    detached: true,
  }).spawn();
  child.unref();
  return async () => {
    child.ref();
    await child.stdin.getWriter().write(new TextEncoder().encode("done\n")).catch(() => {});
    await child.status;
  };
}
