import { setTimeout as sleep } from "node:timers/promises";
import { cpuMsOf } from "../../tools/test/surroundings.ts";

const LOOK_MS = 200;
const IDLE_MS_MAX = 20;

/** Resolves when a node has ended its work in the background, which would slow down whoever is measured next. */
export async function untilIdle(pid: number): Promise<void> {
  for (let before = -Infinity;; await sleep(LOOK_MS)) {
    const now = await cpuMsOf([{ pid }]);
    if (now - before <= IDLE_MS_MAX) return;
    before = now;
  }
}
