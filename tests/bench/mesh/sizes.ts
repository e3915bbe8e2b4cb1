/** Measures the traffic, processor time and memory of each node as a mesh grows. All nodes are real, and have a copy of one volume. It exits with 1 if a limit is exceeded, and needs root. */
import { parseArgs } from "node:util";
import { Files } from "../../mesh/files.ts";
import { Lab, type LabNode } from "../../mesh/lab.ts";
import { bundledLauncher } from "../bundled_launcher.ts";
import { median, table } from "../report.ts";
import { pause, waitUntil } from "./subject.ts";
import { catchUpInTurn, connectionsOf, cpuMsOf, powerCut } from "./power_cut.ts";

/** The state Workers end after this long instead of five minutes, so that the benchmark need not wait for that. */
const WORKER_REST_MS = 30_000;
/** Longer than Workers and direct streams stay. */
const REST_MS = 75_000;
const IDLE_MS = 20_000;
const CHANGES = 9;

/** How often a node is asked for a change. The questions take processor time from the nodes. */
const LOOK_MS = 50;

/** The figures of one size: a value for each node, or for each change. */
type Cost = Record<
  | "sockets"
  | "atRest"
  | "processor"
  | "coldMs"
  | "changeMs"
  | "changeCpuMs"
  | "awake"
  | "afterBulk"
  | "powerCutSec",
  number[]
>;

interface Row {
  readonly of: keyof Cost;
  readonly what: string;
  readonly unit: string;
  readonly digits?: number;
  readonly target?: string;
  /** Takes the values of each size, the largest last. */
  isMet?(sizes: readonly number[][]): boolean;
}

const atMost = (limit: number) => (sizes: readonly number[][]) =>
  sizes.every((values) => median(values) <= limit);

const ROWS: readonly Row[] = [
  {
    of: "sockets",
    what: "TCP connections at rest",
    unit: "",
    target: "level in the last step",
    isMet: (sizes) => sizes.length < 2 || median(sizes.at(-1)!) <= median(sizes.at(-2)!),
  },
  { of: "atRest", what: "resident memory at rest", unit: " MB", target: "≤ 150 MB", isMet: atMost(150) },
  {
    of: "processor",
    what: "processor time at rest",
    unit: " %",
    digits: 1,
    target: "≤ 1 %",
    isMet: atMost(1),
  },
  { of: "changeMs", what: "a change is on all nodes", unit: " ms", target: "≤ 2 s", isMet: atMost(2000) },
  { of: "changeCpuMs", what: "its processor time on a node", unit: " ms" },
  { of: "coldMs", what: "the first change, which starts all Workers", unit: " ms" },
  { of: "awake", what: "resident memory while the Worker stays", unit: " MB" },
  { of: "afterBulk", what: "resident memory at rest after bulk", unit: " MB" },
  {
    of: "powerCutSec",
    what: "settled after all were killed and start at once",
    unit: " s",
    target: "≤ 180 s",
    isMet: atMost(180),
  },
];

const { values: options } = parseArgs({
  options: { nodes: { type: "string", default: "5,20,50" }, bulk: { type: "string", default: "16" } },
});
await measureSizes(options.nodes.split(",").map(Number), Number(options.bulk));

/** Makes a mesh of each size. The bulk is copied in the last. */
async function measureSizes(sizes: readonly number[], bulkMebibytes: number): Promise<void> {
  Deno.env.set("LUX9_REST_MS", `${WORKER_REST_MS}`);
  const costs: Cost[] = [];
  for (const size of sizes) {
    await using lab = await Lab.meshed(["node0", "node1"], { launcher: await bundledLauncher() });
    console.error(`Setting up ${size} nodes, at some 10 s each`);
    await grow(lab, size);
    costs.push(await costOf(lab.nodes, size === sizes.at(-1) ? bulkMebibytes : 0));
    console.error(ROWS.map((row) => `${row.what}: ${textOf(row, costs.at(-1)![row.of])}`).join("\n"));
  }
  const verdicts = ROWS.map((row) => row.isMet?.(costs.map((cost) => cost[row.of])));
  const rows = ROWS.map((row, i) => [
    row.what,
    ...costs.map((cost) => textOf(row, cost[row.of])),
    row.target ?? "",
    verdicts[i] === undefined ? "" : verdicts[i] ? "yes" : "**no**",
  ]);
  const head = ["median (greatest)", ...sizes.map((size) => `${size} nodes`), "target", "met"];
  console.log(table(head, rows));
  if (verdicts.includes(false)) Deno.exitCode = 1;
}

/** Each arrival costs all running nodes some time, and they share one machine. So they are set up alone. */
async function grow(lab: Lab, size: number): Promise<void> {
  const invitation = (await lab.nodes[0].run("invite", "--uses", "1000")).trim();
  const names = Array.from({ length: size - 2 }, (_, i) => `node${i + 2}`);
  for (const name of names) await lab.network.add(name);
  for (const name of names) {
    const node = await lab.add(name, { launcher: await bundledLauncher() });
    await node.run("join", invitation, "--name", name);
    await lab.subscribe(node);
    await node.stop();
  }
  await catchUpInTurn(lab.nodes);
  await powerCut(lab.nodes);
}

async function costOf(nodes: readonly LabNode[], bulkMebibytes: number): Promise<Cost> {
  using stack = new DisposableStack();
  const copies = await Promise.all(nodes.map(async (node) => stack.use(await Files.of(node))));
  let changes = 0;
  const change = () => spread(copies, `change-${nodes.length}-${changes}`, changes++ % nodes.length);

  await change();
  await pause(REST_MS);
  const sockets = nodes.map(connectionsOf);
  const atRest = nodes.map(megabytesOf);
  const processor = (await cpuMsDuring(nodes, () => pause(IDLE_MS))).map((ms) => ms / IDLE_MS * 100);

  const coldMs = [await change()];
  const changeMs: number[] = [];
  const cpuMs = await cpuMsDuring(nodes, async () => {
    for (let i = 0; i < CHANGES; i++) {
      await pause(1000);
      changeMs.push(await change());
    }
  });
  const awake = nodes.map(megabytesOf);
  if (bulkMebibytes > 0) await spreadBulk(copies, bulkMebibytes);
  const afterBulk = bulkMebibytes > 0 ? nodes.map(megabytesOf) : [];
  const changeCpuMs = cpuMs.map((ms) => ms / CHANGES);
  const powerCutSec = [await powerCut(nodes)];
  return { powerCutSec, sockets, atRest, processor, coldMs, changeMs, changeCpuMs, awake, afterBulk };
}

/** Writes a file on one copy. Resolves to the milliseconds until all have it. */
async function spread(copies: readonly Files[], name: string, writer: number): Promise<number> {
  const started = performance.now();
  await copies[writer].write(name, name);
  // One after the other, so that only one node is asked again and again.
  for (const { client, top } of copies) {
    const isThere = async () => await client.has(top, name) && await client.get(top, name) === name;
    await waitUntil(`${name} is on all nodes`, isThere, LOOK_MS);
  }
  return performance.now() - started;
}

async function spreadBulk(copies: readonly Files[], mebibytes: number): Promise<void> {
  const piece = new Uint8Array(2 ** 20);
  for (let i = 0; i < mebibytes; i++) {
    for (let at = 0; at < piece.length; at += 65_536) crypto.getRandomValues(piece.subarray(at, at + 65_536));
    await copies[0].write(`bulk-${i}`, piece);
  }
  await spread(copies, "after-bulk", 0);
  await pause(REST_MS);
}

function textOf({ unit, digits = 0 }: Row, values: readonly number[]): string {
  if (values.length === 0) return "";
  const middle = `${median(values).toFixed(digits)}${unit}`;
  return values.length === 1 ? middle : `${middle} (${Math.max(...values).toFixed(digits)})`;
}

function megabytesOf({ node }: LabNode): number {
  return node.rssBytes() / 1e6;
}

async function cpuMsDuring(nodes: readonly LabNode[], act: () => Promise<unknown>): Promise<number[]> {
  const before = nodes.map(cpuMsOf);
  await act();
  return nodes.map((node, i) => cpuMsOf(node) - before[i]);
}
