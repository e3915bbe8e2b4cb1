import { c } from "../../../os/libc/mod.ts";
import { readable } from "../../io/readable.ts";
import { numberOf } from "./syscalls.ts";

const WNOHANG = 1;
/** A signal listener does not keep the event loop alive, so a slow timer runs beside it. */
const CHECK_MS = 10_000;

/** Waits for the end of a child process without occupying a thread, and returns its status as waitpid(2) gives it. */
export async function reap(pid: number): Promise<number> {
  const pidfd = c.syscall(numberOf("pidfd_open")!, pid, 0, 0);
  if (pidfd < 0) return await reapOnSignal(pid);
  await readable(pidfd);
  c.close(pidfd);
  const status = new Int32Array(1);
  c.waitpid(pid, status, 0);
  return status[0];
}

/** For Linux before 5.3, and containers that refuse pidfd_open. */
function reapOnSignal(pid: number): Promise<number> {
  const { promise, resolve } = Promise.withResolvers<number>();
  const status = new Int32Array(1);
  const timer = setInterval(check, CHECK_MS);
  function check(): void {
    if (c.waitpid(pid, status, WNOHANG) === 0) return;
    clearInterval(timer);
    Deno.removeSignalListener("SIGCHLD", check);
    resolve(status[0]);
  }
  Deno.addSignalListener("SIGCHLD", check);
  check();
  return promise;
}
