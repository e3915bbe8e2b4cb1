/**
 * Writes of 100 bytes to three voters and to three members of etcd, on the same hosts and disk. Both sync before they answer.
 * Each client has its own file or key, and asks the members in turn over their unix sockets, so neither gains by its leader.
 * It needs root, and Debian's etcd-server and etcd-client.
 */
import { parseArgs } from "node:util";
import { O, type RemoteFile, type Tree } from "../../../9p/mod.ts";
import { treeOf } from "../../agreed/local_node.ts";
import { mustRun } from "../../interop/command.ts";
import { formVoters } from "../../mesh/agreed/agreed.ts";
import { Lab } from "../../mesh/lab.ts";
import { bundledLauncher } from "../bundled_launcher.ts";
import { inTurn, publish, Samples } from "../report.ts";
import { EtcdClient, startEtcd } from "./etcd.ts";

const HOSTS = ["alpha", "beta", "gamma"];
const VALUE = new Uint8Array(100).fill(0x61);
const CLIENTS_MAX = 64;
/** The one-way time between two voters in the last row. */
const APART_MS = 5;
const WARM_UP_MS = 1000;

/** Resolves when the write is final. */
type Write = (client: number, host: number) => Promise<void>;

const { values } = parseArgs({
  options: { seconds: { type: "string", default: "2" }, rounds: { type: "string", default: "3" } },
});
const rounds = Number(values.rounds);
const launcher = await bundledLauncher();

await using lab = await Lab.start(HOSTS, { launcher });
await formVoters(lab);
await using stack = new AsyncDisposableStack();
const files = await Promise.all(
  lab.nodes.map(async ({ home }, host) => createFiles(stack.use(await treeOf(home)), host)),
);
const members = (await startEtcd(lab.network, HOSTS)).map((socket) => stack.use(new EtcdClient(socket)));
const WRITES: Record<string, Write> = {
  async Lux9(client, host) {
    await files[host][client].write(0, VALUE);
    await files[host][client].fsync();
  },
  etcd: (client, host) => members[host].put(`${client}-${host}`, VALUE),
};
const samples = new Samples(Object.keys(WRITES));

await compareLocks();
await compareWrites(`writes a second, by ${CLIENTS_MAX} clients`, CLIENTS_MAX);
await compareWrites("writes a second, by one client", 1);
// A message passes the links of both hosts.
for (const host of HOSTS) await lab.network.delay(host, APART_MS / 2);
await compareWrites(`the same, with ${APART_MS} ms from voter to voter`, 1);
await publish("bench agreed", samples.table("work"));

function createFiles(tree: Tree, host: number): Promise<RemoteFile[]> {
  return Promise.all(
    Array.from(
      { length: CLIENTS_MAX },
      (_, client) => tree.create(`/agreed/${client}-${host}`, 0o644, O.WRONLY),
    ),
  );
}

async function compareLocks(): Promise<void> {
  // Each host's first turn is not counted.
  for (let turn = -HOSTS.length; turn < rounds * HOSTS.length; turn++) {
    const { host, home } = lab.nodes.at(turn % HOSTS.length)!;
    const commands = {
      Lux9: [launcher, "--home", home, "lock", "job", "--", "true"],
      etcd: ["etcdctl", "--endpoints", `unix://${host}:0`, "lock", "job", "true"],
    };
    for (const [name, [program, ...args]] of Object.entries(commands)) {
      const beganMs = performance.now();
      await mustRun(program, args, { cwd: lab.network.folder });
      if (turn >= 0) samples.add("ms for `true` under a lock", name, performance.now() - beganMs);
    }
  }
}

async function compareWrites(row: string, clients: number): Promise<void> {
  for (let round = 0; round < rounds; round++) {
    for (const [name, write] of inTurn(Object.entries(WRITES), round)) {
      samples.add(row, name, await writesPerSecond(clients, write));
    }
  }
}

async function writesPerSecond(clients: number, write: Write): Promise<number> {
  const seconds = Number(values.seconds);
  const fromMs = performance.now() + WARM_UP_MS;
  let count = 0;
  await Promise.all(Array.from({ length: clients }, async (_, client) => {
    for (let turn = client; performance.now() < fromMs + seconds * 1000; turn++) {
      const isCounted = performance.now() >= fromMs;
      await write(client, turn % HOSTS.length);
      if (isCounted) count++;
    }
  }));
  return count / seconds;
}
