/** The program behind a request, as far as /proc shows it. */
import { canRead, S } from "../../../9p/mod.ts";
import { type CachedInode, cachedInode, cachedInodeNumber } from "../../../os/libc/cached_inode.ts";

/** The descriptors of one process that are looked at. */
const DESCRIPTORS_MAX = 1024;

const LINEAGE_MAX = 100;

/** Empty for a thread that has ended, or is in another PID namespace. */
export function programOf(tid: number): string {
  return read(`/proc/${tid}/comm`).trim();
}

/** Whether two threads belong to one process. */
export function isSameProcess(tid: number, other: number): boolean {
  return tid === other || read(`/proc/${tid}/task/${other}/comm`) !== "";
}

/** The thread's process, then that one's parent, and so on. Just `tid` where /proc does not show it. */
export function lineageOf(tid: number): number[] {
  const pids: number[] = [];
  // Not /proc/PID/stat, which waits for an execve(2) that may be waiting for this mount.
  for (let next = tid; next > 0 && pids.length < LINEAGE_MAX;) {
    const found = /^Tgid:\s*(\d+)$[^]*?^PPid:\s*(\d+)$/m.exec(read(`/proc/${next}/status`));
    if (!found) break;
    pids.push(Number(found[1]));
    next = Number(found[2]);
  }
  return pids.length > 0 ? pids : [tid];
}

/** Whether the thread's standard output has this inode number. */
export function isOutputOf(tid: number, ino: number | bigint): boolean {
  return isOpenAs(tid, "1", ino);
}

/** Whether any descriptor of the thread has this inode number. */
export function hasOpen(tid: number, ino: number | bigint): boolean {
  try {
    return Deno.readDirSync(`/proc/${tid}/fdinfo`).some(({ name }) => isOpenAs(tid, name, ino));
  } catch {
    // The thread has ended, or is another user's.
    return false;
  }
}

function isOpenAs(tid: number, fd: string, ino: number | bigint): boolean {
  const info = read(`/proc/${tid}/fdinfo/${fd}`);
  const found = /^ino:\s*(\d+)$/m.exec(info)?.[1] ?? cachedInodeNumber(`/proc/${tid}/fd/${fd}`);
  return `${found}` === `${ino}`;
}

/** The regular files with contents that the thread has open for reading. */
export function filesReadBy(tid: number): CachedInode[] {
  const files: CachedInode[] = [];
  for (const fd of descriptorsOf(tid)) {
    const file = cachedInode(`/proc/${tid}/fd/${fd}`);
    if (!file || (file.mode & S.IFMT) !== S.IFREG || file.size === 0) continue;
    const flags = /^flags:\s*(\d+)$/m.exec(read(`/proc/${tid}/fdinfo/${fd}`))?.[1];
    if (flags !== undefined && canRead(parseInt(flags, 8))) files.push(file);
  }
  return files;
}

/** None for a thread that has ended, or belongs to another user. */
function descriptorsOf(tid: number): string[] {
  try {
    return Deno.readDirSync(`/proc/${tid}/fd`).take(DESCRIPTORS_MAX).map(({ name }) => name).toArray();
  } catch {
    return [];
  }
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
