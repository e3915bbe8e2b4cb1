import type { Instance, Run } from "../child.ts";

/** For tests: an unconfined process as an instance. It was meant to keep running, so any exit is a death. The caller says when it is ready. */
export function startProcess(command: Deno.Command, run: Run): Instance {
  const process = command.spawn();
  process.status.then(({ code, signal }) =>
    run.exited(signal ? `killed by ${signal}` : `exited with code ${code}`)
  );
  function send(signal: Deno.Signal): void {
    try {
      process.kill(signal);
    } catch {
      // It has just exited.
    }
  }
  return {
    pid: process.pid,
    stop: () => send("SIGTERM"),
    kill: () => send("SIGKILL"),
    async memory() {
      const status = await Deno.readTextFile(`/proc/${process.pid}/status`).catch(() => "");
      const kib = /^VmRSS:\s+(\d+) kB$/m.exec(status)?.[1];
      return kib === undefined ? undefined : { rssBytes: Number(kib) * 1024 };
    },
  };
}
