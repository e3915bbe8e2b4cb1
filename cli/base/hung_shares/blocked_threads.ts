/** Finds the threads of this process that wait for a file system. */

/** The kernel functions in which a FUSE request waits. The clients of other shares sleep in the state D. */
const FUSE_WAIT = /request_wait_answer|^_*fuse_/;
/** A slow local disk may take minutes to write its cache, and wakes the thread only at the end. */
const LOCAL_FLUSH = /^(wb_wait|jbd2_)/;

/**
 * The id of each such thread, by a key that also has its count of context switches. The count rises whenever the thread wakes,
 * so a key that stays means one call without progress.
 */
export function blockedThreads(): Map<string, number> {
  const blocked = new Map<string, number>();
  for (const { name } of Deno.readDirSync("/proc/self/task")) {
    const status = readOf(name, "status");
    const place = readOf(name, "wchan");
    if (LOCAL_FLUSH.test(place) || !/^State:\s+D/m.test(status) && !FUSE_WAIT.test(place)) continue;
    blocked.set(`${name} ${/^voluntary_ctxt_switches:\s+(\d+)/m.exec(status)?.[1]}`, Number(name));
  }
  return blocked;
}

function readOf(thread: string, file: string): string {
  try {
    return Deno.readTextFileSync(`/proc/self/task/${thread}/${file}`);
  } catch {
    // The thread has ended, or the kernel lacks this file.
    return "";
  }
}
