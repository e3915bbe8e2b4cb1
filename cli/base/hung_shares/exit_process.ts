import { ignoreErrnoSync } from "../../../os/mod.ts";
import { withLibc } from "../../../os/libc/mod.ts";

const CLONE_FILES = 0x400;
const STACK_BYTES = 64 * 1024;
const LINGER_MICROSECONDS = 2_000_000;

/**
 * Ends the whole process at once, from any thread. Returns only if FFI is not allowed.
 *
 * An exit closes all files, and closing one on FUSE waits for its server, which not even SIGKILL interrupts. So a child shares the
 * table of open files, and closes them when it ends a moment later. Only the standard streams are closed here, as a reader may
 * be waiting for their end.
 */
export function exitProcess(code: number): void {
  withLibc(["clone", "usleepAddress", "close", "_exit"], (c) => {
    const stack = new Uint8Array(STACK_BYTES);
    const top = Deno.UnsafePointer.of(stack.subarray(STACK_BYTES - 16));
    const streams = standardStreams();
    c.clone(c.usleepAddress, top, CLONE_FILES, LINGER_MICROSECONDS);
    for (const fd of streams) c.close(fd);
    c._exit(code);
  });
}

/** Their descriptors, with the duplicates that Deno keeps. */
function standardStreams(): number[] {
  const targets = [0, 1, 2].flatMap((fd) => targetOf(fd) ?? []);
  return Array.from(Deno.readDirSync("/proc/self/fd"), ({ name }) => Number(name))
    .filter((fd) => targets.some((target) => target === targetOf(fd)));
}

function targetOf(fd: number): string | undefined {
  return ignoreErrnoSync(["ENOENT"], () => Deno.readLinkSync(`/proc/self/fd/${fd}`));
}
