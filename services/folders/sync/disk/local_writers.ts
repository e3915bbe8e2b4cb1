/** Finds the programs that have a file open in /proc, where a lease cannot. The fields are those of proc_pid_fdinfo(5). */
import { Errno, errnoOf, NineError, reasonOf } from "../../../../os/mod.ts";
import { cachedInodeNumber } from "../../../../os/libc/cached_inode.ts";

const ACCESS_MODE = 3;
/** A listing is used again for so many times as long as it took, so that many files do not cost one each. */
const REUSE = 4;

type Access = "read" | "write";

let last:
  | { readonly mount: string; readonly inodes: ReadonlyMap<string, Access>; readonly untilMs: number }
  | undefined;

/** Whether a process that this one may look at has the file open for writing, through the same mount. */
export function hasLocalWriter(fd: number): boolean {
  return accessTo(fd) === "write";
}

/** The same for readers too, other than this process. */
export function hasLocalOpener(fd: number): boolean {
  return accessTo(fd) !== undefined;
}

function accessTo(fd: number): Access | undefined {
  const own = infoOf("self", `${fd}`);
  if (own === undefined) return undefined;
  const { mount } = own;
  const startMs = performance.now();
  if (last?.mount !== mount || startMs > last.untilMs) {
    const inodes = new Map<string, Access>();
    for (const pid of namesIn("/proc").filter((name) => /^\d+$/.test(name))) {
      for (const name of namesIn(`/proc/${pid}/fdinfo`)) {
        const info = infoOf(pid, name);
        if (info?.mount !== mount || !info.writes && Number(pid) === Deno.pid) continue;
        const inode = info.inode();
        if (inode !== undefined && inodes.get(inode) !== "write") {
          inodes.set(inode, info.writes ? "write" : "read");
        }
      }
    }
    last = { mount, inodes, untilMs: performance.now() + REUSE * (performance.now() - startMs) };
  }
  return last.inodes.get(own.inode() ?? "");
}

function namesIn(dir: string): string[] {
  try {
    return Array.from(Deno.readDirSync(dir), ({ name }) => name);
  } catch (thrown) {
    throwIfOutOfDescriptors(thrown);
    // The process has ended, or is another user's.
    return [];
  }
}

/** Undefined if the descriptor is closed by now. */
function infoOf(
  pid: string,
  fd: string,
): { mount: string; writes: boolean; inode(): string | undefined } | undefined {
  try {
    const text = Deno.readTextFileSync(`/proc/${pid}/fdinfo/${fd}`);
    const [, flags, mount, inode] = /^flags:\s+(\d+)\nmnt_id:\s+(\d+)(?:\nino:\s+(\d+))?/m.exec(text) ?? [];
    if (mount === undefined) return undefined;
    return {
      mount,
      writes: (parseInt(flags, 8) & ACCESS_MODE) !== 0,
      inode: () => inode ?? cachedInodeNumber(`/proc/${pid}/fd/${fd}`)?.toString(),
    };
  } catch (thrown) {
    throwIfOutOfDescriptors(thrown);
    return undefined;
  }
}

/** Without a descriptor to read /proc with, every file would look closed. */
function throwIfOutOfDescriptors(thrown: unknown): void {
  const errno = errnoOf(thrown);
  if (errno === Errno.EMFILE || errno === Errno.ENFILE) throw new NineError(errno, reasonOf(thrown));
}
