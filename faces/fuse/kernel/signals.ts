/** SIGHUP, SIGINT, SIGQUIT, SIGKILL and SIGTERM. The kernel adds SIGKILL for most other signals that end a process. */
const STOPPING = [1, 2, 3, 9, 15].reduce((mask, signal) => mask | 1 << (signal - 1), 0);

/** A `fatal` signal ends the program, whatever the answer. After a `handled` one it goes on, and may make its call again. */
export type Stopping = "fatal" | "handled";

/**
 * How a thread was told to stop, if it was. The kernel interrupts a request for any signal, also SIGCHLD or a timer's, and
 * programs do not expect EINTR from a disk.
 */
export function stoppingOf(tid: number): Stopping | undefined {
  try {
    return stoppingIn(Deno.readTextFileSync(`/proc/${tid}/status`));
  } catch {
    // The thread is in another PID namespace. An error is better than a ^C that does nothing.
    return "handled";
  }
}

/** `status` as in proc_pid_status(5). */
function stoppingIn(status: string): Stopping | undefined {
  const mask = (name: string) => parseInt(new RegExp(`^${name}:\\s*\\w*(\\w{4})$`, "m").exec(status)![1], 16);
  const pending = (mask("SigPnd") | mask("ShdPnd")) & ~mask("SigBlk") & STOPPING;
  return pending === 0 ? undefined : pending & ~mask("SigCgt") ? "fatal" : "handled";
}
