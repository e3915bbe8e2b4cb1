/** Measures the processor time and memory that processes use for a job. */
import { cpuMsOf } from "../../tools/test/surroundings.ts";
import { untilIdle } from "./idle.ts";
import type { Samples } from "./report.ts";

const UNITS = ["s", "processor s", "MB"];

export interface Cost {
  readonly sec: number;
  readonly processorSec: number;
  /** The peak of the largest process. */
  readonly megabytes: number;
}

/** Of running daemons. Their processor time counts until they are idle again. */
export async function costOfDaemons(pids: readonly number[], act: () => Promise<unknown>): Promise<Cost> {
  async function idleProcessorSec(): Promise<number> {
    await Promise.all(pids.map(untilIdle));
    return await cpuMsOf(pids.map((pid) => ({ pid, command: "" }))) / 1000;
  }
  const before = await idleProcessorSec();
  // Resets the peak: proc_pid_clear_refs(5).
  for (const pid of pids) Deno.writeTextFileSync(`/proc/${pid}/clear_refs`, "5");
  const beganMs = performance.now();
  await act();
  const sec = (performance.now() - beganMs) / 1000;
  const processorSec = await idleProcessorSec() - before;
  return { sec, processorSec, megabytes: Math.max(...pids.map(peakMegabytesOf)) };
}

/** The highest resident memory that a process has had. */
export function peakMegabytesOf(pid: number): number {
  return parseInt(Deno.readTextFileSync(`/proc/${pid}/status`).split("VmHWM:")[1]) * 1024 / 1e6;
}

/** The columns of a table of costs. */
export function costColumns(programs: readonly string[]): string[] {
  return UNITS.flatMap((unit) => programs.map((program) => `${program}, ${unit}`));
}

export function addCost(samples: Samples, row: string, program: string, cost: Cost): void {
  const values = [cost.sec, cost.processorSec, cost.megabytes];
  for (const [i, unit] of UNITS.entries()) samples.add(row, `${program}, ${unit}`, values[i]);
}
