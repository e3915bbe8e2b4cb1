/** How long a swap holds requests, and the longest request that a busy client sees during the whole swap. */
import { O } from "../../../9p/mod.ts";
import { askServers } from "../../../faces/client/control/mod.ts";
import { median } from "../report.ts";
import { type Counters, startCounters } from "./counters.ts";
import type { Row } from "./row.ts";

const PAUSE_MS_MAX = 5;
/** The node's own code for swaps is compiled in them. */
const WARM_ROUNDS = 2;
const KINDS = { memory: "its state in memory", disk: "a state folder, so that it stops first" };

export async function measure({ rounds }: { readonly rounds: number }): Promise<Row[]> {
  await using node = await startCounters({ memory: {}, disk: { isDurable: true } });
  const figures = Object.entries(KINDS).map(([name, kind]) => ({ name, kind, swaps: [] as Figures[] }));
  for (let round = 0; round < WARM_ROUNDS + rounds; round++) {
    for (const { name, swaps } of figures) swaps.push(await swapUnderLoad(node, name));
  }
  return figures.map(({ name, kind, swaps }) => {
    const [pauseMs, longestMs] = (["pauseMs", "longestMs"] as const)
      .map((key) => median(swaps.slice(WARM_ROUNDS).map((one) => one[key])));
    return {
      what: `a swap holds the requests of a server with ${kind}`,
      lux9: `${pauseMs.toFixed(1)} ms`,
      beside: `a client's longest write from the command to its end: ${longestMs.toFixed(1)} ms`,
      target: name === "memory"
        ? { text: `≤ ${PAUSE_MS_MAX} ms`, isMet: pauseMs <= PAUSE_MS_MAX }
        : undefined,
    };
  });
}

interface Figures {
  readonly pauseMs: number;
  readonly longestMs: number;
}

async function swapUnderLoad({ tree }: Counters, name: string): Promise<Figures> {
  await using file = await tree.open(`/${name}/add`, O.WRONLY);
  let isOver = false;
  let longestMs = 0;
  const swapping = askServers<Figures>(tree, ["swap", name]).finally(() => isOver = true);
  while (!isOver) {
    const began = performance.now();
    await file.write(0, new Uint8Array(1));
    longestMs = Math.max(longestMs, performance.now() - began);
  }
  return { pauseMs: (await swapping).pauseMs, longestMs };
}
