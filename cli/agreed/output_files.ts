import { readdirSync, readFileSync, statSync } from "node:fs";
import { ignoreErrnoSync } from "../../os/mod.ts";

const ACCESS_MODE = 3;
const WRITE_ONLY = 1;

/**
 * The regular files behind this process's standard output and error, as `DEVICE:INODE`. A file that the process also has open for
 * reading is left out, since it is the command's input too.
 */
export function outputFiles(): string[] {
  const outputs = new Set([1, 2].flatMap((fd) => fileOf(fd) ?? []));
  if (outputs.size === 0) return [];
  for (const fd of readdirSync("/proc/self/fdinfo")) {
    const file = fileOf(Number(fd));
    if (file === undefined || !outputs.has(file)) continue;
    // proc_pid_fdinfo(5): the flags are in octal.
    const [, flags] = /^flags:\s+(\d+)/m.exec(readFileSync(`/proc/self/fdinfo/${fd}`, "utf8"))!;
    if ((parseInt(flags, 8) & ACCESS_MODE) !== WRITE_ONLY) outputs.delete(file);
  }
  return [...outputs];
}

function fileOf(fd: number): string | undefined {
  const found = ignoreErrnoSync(["ENOENT"], () => statSync(`/proc/self/fd/${fd}`, { bigint: true }));
  return found?.isFile() ? `${found.dev}:${found.ino}` : undefined;
}
