/** The latency of a `high` user's reads while a `low` user floods the same tree, under each scheduler in turn. */
import { O, Tree } from "../../../9p/mod.ts";
import { buildLoad9p, load9p } from "../load9p.ts";
import { median } from "../report.ts";
import { startNode } from "../subjects.ts";
import type { Row } from "./row.ts";

const CONFIG = `
users: { urgent: { uid: 7001 }, bulk: { uid: 7002 } }
quotas: { users: { urgent: { priority: high }, bulk: { priority: low } } }
mounts: [{ at: /inside, mem: {} }, { at: /isolated, mem: {}, isolated: true }]
`;
const PLACES = { inside: "a tree in the node", isolated: "an isolated server" };
const SCHEDULERS = ["priority", "round-robin"] as const;
/** Four connections, each with 32 reads of 64 KiB in flight. */
const FLOOD = ["-U", "7002", "-o", "read", "-f", "file", "-c", "4", "-d", "32"];
const FLOOD_MS = 2000;
/** The reads are timed while the flood is in full flow. */
const EDGE_MS = 250;

export async function measure({ rounds }: { readonly rounds: number }): Promise<Row[]> {
  await using stack = new AsyncDisposableStack();
  const folder = await Deno.makeTempDir({ prefix: "lux9-bench-" });
  stack.defer(() => Deno.remove(folder, { recursive: true }));
  // The flood stands for other machines, so it must not take this one's processors from the node and the timed client.
  const program = `${folder}/flood`;
  await Deno.writeTextFile(program, `#!/bin/sh\nexec nice -n 19 "${await buildLoad9p(folder)}" "$@"\n`, {
    mode: 0o755,
  });
  const node = stack.adopt(await startNode(`${folder}/home`, CONFIG, () => "/"), (node) => node.stop());
  const address = `tcp!127.0.0.1!${node.port}`;
  const owner = stack.use(await Tree.dial(address, { uname: "0" }));
  const urgent = stack.use(await Tree.dial(address, { uname: "urgent" }));

  async function round(place: string, scheduler: string) {
    await owner.writeFile("/proc/scheduler/ctl", scheduler);
    await using file = await urgent.open(`/${place}/file`, O.RDONLY);
    const into = new Uint8Array(4096);
    const beganMs = performance.now();
    const flood = load9p(program, { address, aname: `/${place}` }, [...FLOOD, "-t", `${FLOOD_MS / 1000}`]);
    const latencies: number[] = [];
    while (performance.now() - beganMs < FLOOD_MS - EDGE_MS) {
      // With pauses, so that a run of quick answers does not outweigh a slow one.
      await new Promise((wake) => setTimeout(wake, 1));
      const askedMs = performance.now();
      await file.read(0, into);
      if (askedMs - beganMs > EDGE_MS) latencies.push(performance.now() - askedMs);
    }
    return { latencies, floodRate: (await flood).opsPerSecond };
  }

  const rows: Row[] = [];
  for (const [place, what] of Object.entries(PLACES)) {
    await owner.writeFile(`/${place}/file`, new Uint8Array(4 << 20), 0o644);
    await round(place, "priority");
    const runs = SCHEDULERS.map((): Awaited<ReturnType<typeof round>>[] => []);
    for (let i = 0; i < rounds; i++) {
      for (const [at, scheduler] of SCHEDULERS.entries()) runs[at].push(await round(place, scheduler));
    }
    const [first, plain] = runs.map((run) => {
      const sorted = run.flatMap(({ latencies }) => latencies).sort((a, b) => a - b);
      const [p50, p99] = [0.5, 0.99].map((part) => sorted[Math.floor(sorted.length * part)]);
      const rate = Math.round(median(run.map(({ floodRate }) => floodRate))).toLocaleString("en");
      return { p99, text: `${p99.toFixed(2)} ms (median ${p50.toFixed(2)}; ${rate} low reads a second)` };
    });
    const times = plain.p99 / first.p99;
    rows.push({
      what: `p99 of a \`high\` read during a flood of \`low\` ones, ${what}`,
      lux9: first.text,
      beside: `round-robin: ${plain.text}`,
      target: { text: `≥ 5 times better (is ${times.toFixed(1)})`, isMet: times >= 5 },
    });
  }
  return rows;
}
