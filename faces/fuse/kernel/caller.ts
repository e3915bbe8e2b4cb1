/** The program behind a request, as far as /proc shows it. */
import { cachedInodeNumber } from "../../../os/libc/cached_inode.ts";

/** Empty for a thread that has ended, or is in another PID namespace. */
export function programOf(tid: number): string {
  return read(`/proc/${tid}/comm`).trim();
}

/** Whether two threads belong to one process. */
export function isSameProcess(tid: number, other: number): boolean {
  return tid === other || read(`/proc/${tid}/task/${other}/comm`) !== "";
}

/** Whether the thread's standard output has this inode number. */
export function isOutputOf(tid: number, ino: number | bigint): boolean {
  const info = read(`/proc/${tid}/fdinfo/1`);
  const found = /^ino:\s*(\d+)$/m.exec(info)?.[1] ?? cachedInodeNumber(`/proc/${tid}/fd/1`);
  return `${found}` === `${ino}`;
}

/** The kernel function in which the thread sleeps; "0" while it runs, or if that is not shown. */
export function waitChannelOf(tid: number): string {
  return read(`/proc/${tid}/wchan`);
}

function read(path: string): string {
  try {
    return Deno.readTextFileSync(path);
  } catch {
    return "";
  }
}
