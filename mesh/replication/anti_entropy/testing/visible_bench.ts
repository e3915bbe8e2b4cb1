/** How long a small file takes to be visible on another node, without a network between them: `deno run -A mesh/replication/anti_entropy/testing/visible_bench.ts`. */
import { pause } from "../../../../lib/async/pause.ts";
import { connect, get, put, withNodes } from "./volumes.ts";

const ROUNDS = 100;

await withNodes(2, async (nodes) => {
  const stores = nodes.map(({ store }) => store);
  connect(nodes, 0, 1);
  const took: number[] = [];
  for (let i = 0; i <= ROUNDS; i++) {
    const [from, to] = i % 2 === 0 ? stores : stores.toReversed();
    await pause(150);
    const startedMs = performance.now();
    put(from, `file ${i}`, `contents ${i}`);
    while (get(to, `file ${i}`) !== `contents ${i}`) await pause(1);
    // The first round includes connecting.
    if (i > 0) took.push(performance.now() - startedMs);
  }
  took.sort((a, b) => a - b);
  const at = (part: number) => `${took[Math.floor(part * (ROUNDS - 1))].toFixed(0)} ms`;
  console.log(`visible after ${at(0.5)} (p50), ${at(0.9)} (p90), ${at(0.99)} (p99)`);
});
