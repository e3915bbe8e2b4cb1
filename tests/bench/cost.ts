import { cpuMsOf } from "../../tools/test/surroundings.ts";

export interface Cost {
  readonly processorMs: number;
  /** The sum of each process's highest resident memory. */
  readonly peakMegabytes: number;
}

/** Begins to measure running processes. The function that it returns gives their cost since then. */
export async function measureCost(pids: readonly number[]): Promise<() => Promise<Cost>> {
  const usedMs = () => cpuMsOf(pids.map((pid) => ({ pid, command: "" })));
  // proc_pid_clear_refs(5): 5 resets the peak. A process that refuses, as sshd may, keeps the peak since its start.
  for (const pid of pids) await Deno.writeTextFile(`/proc/${pid}/clear_refs`, "5").catch(() => {});
  const before = await usedMs();
  return async () => ({
    processorMs: await usedMs() - before,
    peakMegabytes: pids.reduce((sum, pid) => sum + peakMegabytesOf(pid), 0),
  });
}

export function peakMegabytesOf(pid: number): number {
  return Number(/^VmHWM:\s+(\d+) kB$/m.exec(Deno.readTextFileSync(`/proc/${pid}/status`))?.[1] ?? 0) / 1024;
}
