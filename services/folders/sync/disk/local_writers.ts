/** Finds the writers of a file in /proc, where a lease cannot. The fields are those of proc_pid_fdinfo(5). */

const ACCESS_MODE = 3;
/** A listing is used again for so many times as long as it took, so that many files do not cost one each. */
const REUSE = 4;

let last: { readonly files: ReadonlySet<string>; readonly untilMs: number } | undefined;

/** Whether a process that this one may look at has the file open for writing, through the same mount. */
export function hasLocalWriter(fd: number): boolean {
  const startMs = performance.now();
  if (last === undefined || startMs > last.untilMs) {
    const files = new Set<string>();
    for (const pid of namesIn("/proc").filter((name) => /^\d+$/.test(name))) {
      for (const name of namesIn(`/proc/${pid}/fdinfo`)) {
        const info = infoOf(`/proc/${pid}/fdinfo/${name}`);
        if (info?.writes) files.add(info.file);
      }
    }
    last = { files, untilMs: performance.now() + REUSE * (performance.now() - startMs) };
  }
  return last.files.has(infoOf(`/proc/self/fdinfo/${fd}`)?.file ?? "");
}

function namesIn(dir: string): string[] {
  try {
    return Array.from(Deno.readDirSync(dir), ({ name }) => name);
  } catch {
    // The process has ended, or is another user's.
    return [];
  }
}

/** Undefined if the descriptor is closed by now, and before Linux 5.14, which added `ino`. */
function infoOf(path: string): { file: string; writes: boolean } | undefined {
  try {
    const [, flags, file] = /^flags:\s+(\d+)\n(mnt_id:.*\nino:.*)/m.exec(Deno.readTextFileSync(path)) ?? [];
    return file === undefined ? undefined : { file, writes: (parseInt(flags, 8) & ACCESS_MODE) !== 0 };
  } catch {
    return undefined;
  }
}
