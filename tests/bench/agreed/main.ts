/**
 * Writes of 100 bytes to three voters and to three members of etcd, on the same hosts and disk. Both sync before they answer.
 * Each client has its own file or key, and asks the members in turn over their unix sockets, so neither gains by its leader.
 *
 * The last two rows have one client, and messages that take 5 ms from voter to voter. `--delay` instead delays all that each host
 * sends and gets, in all rows.
 *
 *     deno task bench-agreed [--seconds 3] [--delay MS]      needs root, and Debian's etcd-server
 */
import { parseArgs } from "node:util";
import { O, type Tree } from "../../../9p/mod.ts";
import { treeOf } from "../../agreed/local_node.ts";
import { which } from "../../interop/command.ts";
import { formVoters } from "../../mesh/agreed/agreed.ts";
import { Lab } from "../../mesh/lab.ts";
import { networkMissing } from "../../mesh/network.ts";
import { EtcdClient, startEtcd } from "./etcd.ts";

const HOSTS = ["alpha", "beta", "gamma"];
const VALUE = new Uint8Array(100).fill(0x61);
const CLIENTS_MAX = 64;
/** The one-way time between two voters in the last rows. */
const APART_MS = 5;
const { values } = parseArgs({
  args: Deno.args,
  options: { seconds: { type: "string", default: "3" }, delay: { type: "string" } },
});

/** The first half of the time warms up. */
async function measure(
  name: string,
  clients: number,
  write: (client: number, host: number) => Promise<void>,
) {
  const ms = Number(values.seconds) * 1000;
  const from = performance.now() + ms;
  const times = [] as number[];
  await Promise.all(Array.from({ length: clients }, async (_, client) => {
    for (let turn = client; performance.now() < from + ms; turn++) {
      const started = performance.now();
      await write(client, turn % HOSTS.length);
      if (started >= from) times.push(performance.now() - started);
    }
  }));
  report(name, clients, times, ms);
}

/** A node takes only some hundred changes without a quorum. */
async function measureAlone(tree: Tree): Promise<void> {
  const times: number[] = [];
  while (times.length < 500) {
    const started = performance.now();
    await tree.writeFile("/agreed/0-0", VALUE);
    times.push(performance.now() - started);
  }
  report("Lux9, provisional, the other voters stopped", 1, times, times.reduce((a, b) => a + b));
}

function report(name: string, clients: number, times: number[], ms: number): void {
  times.sort((a, b) => a - b);
  const [p50, p99] = [0.5, 0.99].map((part) => times[Math.floor(times.length * part)].toFixed(2));
  console.log(`| ${name} | ${clients} | ${Math.round(times.length / ms * 1000)} | ${p50} | ${p99} |`);
}

async function measureFinal(trees: readonly Tree[], counts: readonly number[], note: string): Promise<void> {
  const create = (tree: Tree, host: number) =>
    Promise.all(
      Array.from({ length: CLIENTS_MAX }, (_, client) =>
        tree.create(`/agreed/${client}-${host}`, 0o644, O.WRONLY)),
    );
  const files = await Promise.all(trees.map(create));
  for (const clients of counts) {
    await measure(`Lux9, final (write, fsync)${note}`, clients, async (client, host) => {
      await files[host][client].write(0, VALUE);
      await files[host][client].fsync();
    });
  }
}

async function measureProvisional(lab: Lab, trees: readonly Tree[]): Promise<void> {
  await measure(
    "Lux9, provisional (walk, open, write, close)",
    1,
    (_, host) => trees[host].writeFile(`/agreed/0-${host}`, VALUE),
  );
  for (const node of lab.nodes.slice(1)) await node.stop();
  await measureAlone(trees[0]);
}

/** Measures both systems on new hosts. `isApart` gives only the rows of one client that waits for its writes. */
async function compare(hostDelayMs: number, isApart: boolean): Promise<void> {
  const counts = isApart ? [1] : [CLIENTS_MAX, 1];
  const note = isApart ? `, ${APART_MS} ms between the voters` : "";
  await using lab = await Lab.start(HOSTS);
  if (hostDelayMs > 0) { for (const host of HOSTS) await lab.network.delay(host, hostDelayMs); }
  await formVoters(lab);
  {
    await using stack = new AsyncDisposableStack();
    const trees = await Promise.all(lab.nodes.map(async ({ home }) => stack.use(await treeOf(home))));
    await measureFinal(trees, counts, note);
    if (!isApart) await measureProvisional(lab, trees);
  }
  for (const node of lab.nodes) await node.stop();
  if (which("etcd") === undefined) return console.log("etcd is left out: install Debian's etcd-server");
  using stack = new DisposableStack();
  const members = (await startEtcd(lab.network, HOSTS)).map((socket) => stack.use(new EtcdClient(socket)));
  for (const clients of counts) {
    await measure(
      `etcd, put${note}`,
      clients,
      (client, host) => members[host].put(`${client}-${host}`, VALUE),
    );
  }
}

const missing = await networkMissing({ delay: values.delay !== undefined });
if (missing !== undefined) {
  console.error(missing);
  Deno.exit(2);
}
console.log(
  `load average ${
    Deno.loadavg()[0].toFixed(1)
  }\n\n| | clients | writes/s | p50 ms | p99 ms |\n|---|---|---|---|---|`,
);
await compare(Number(values.delay ?? 0), false);
if (values.delay === undefined) {
  const delayMissing = await networkMissing({ delay: true });
  // A message passes the links of both hosts.
  if (delayMissing === undefined) await compare(APART_MS / 2, true);
  else console.log(`The rows with a delay are left out: ${delayMissing}`);
}
