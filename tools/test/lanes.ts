/** Runs jobs side by side. Every job runs, however slow or busy the machine is. */
import { setTimeout as sleep } from "node:timers/promises";
import type { Job } from "./plan.ts";
import type { Outcome } from "./run_job.ts";

export interface LaneOptions {
  readonly cores: number;
  /** While the programs that tests call are being installed, only checks run. */
  isInstalling(): boolean;
  run(job: Job): Promise<Outcome>;
}

/** Tests spend about half of their time waiting, so two of them share a core. */
const LANES_PER_CORE = 2;
/** A longer job, such as a guest, gets a whole core, or it would reach its time limits. */
const SHARING_CPU_SEC_MAX = 280;
const INSTALLING_LOOK_MS = 200;

/** The longest jobs start first, so that none of them is left to run alone at the end. */
export async function runInLanes(jobs: readonly Job[], options: LaneOptions): Promise<Outcome[]> {
  const outcomes: Outcome[] = [];
  const waiting = jobs.toSorted((a, b) => b.cpuSec - a.cpuSec);
  const running = new Set<Promise<void>>();
  let freeLanes = options.cores * LANES_PER_CORE;
  while (waiting.length > 0) {
    const isInstalling = options.isInstalling();
    const next = waiting.findIndex(({ files }) => !isInstalling || files.length === 0);
    if (next < 0) await Promise.race([...running, sleep(INSTALLING_LOOK_MS)]);
    else if (lanesOf(waiting[next]) > freeLanes) await Promise.race(running);
    else start(waiting.splice(next, 1)[0]);
  }
  await Promise.all(running);
  return outcomes;

  function start(job: Job): void {
    freeLanes -= lanesOf(job);
    const ended = options.run(job).then((outcome) => {
      outcomes.push(outcome);
      running.delete(ended);
      freeLanes += lanesOf(job);
    });
    running.add(ended);
  }
}

function lanesOf({ cpuSec }: Job): number {
  return cpuSec > SHARING_CPU_SEC_MAX ? LANES_PER_CORE : 1;
}
