import { F_SETFD } from "./constants.ts";
import { c } from "./libc.ts";

const FD_CLOEXEC = 1;

export function closeOnExec(fd: number): void {
  c.fcntl(fd, F_SETFD, FD_CLOEXEC);
}

/** Before starting a daemon, which would hold the caller's locks and pipes for as long as it runs. */
export function closeInheritedOnExec(): void {
  for (const { name } of Deno.readDirSync("/proc/self/fd")) if (Number(name) > 2) closeOnExec(Number(name));
}
