/**
 * The server `queue`, through a node, beside NNG's push and pull sockets. NNG is a baseline and no rival: it joins two processes
 * directly, stores nothing and acknowledges nothing.
 */
import { fileURLToPath } from "node:url";
import { O, type RemoteFile, Tree } from "../../../9p/mod.ts";
import { mustRun } from "../../interop/command.ts";
import { Rig } from "../../interop/fuse/rig.ts";
import { median } from "../report.ts";
import type { Measure, Row } from "./row.ts";

const MESSAGE = new Uint8Array(128).fill(0x0a);
const COUNT = 3200;
/** Writers, and as many readers, in the measurement of throughput. */
const CLIENTS = 16;

interface Figures {
  readonly perSecond: number;
  readonly latencyUs: number;
}

export async function measure({ rounds }: Parameters<Measure>[0]): Promise<Row[]> {
  await using rig = await Rig.start();
  const program = `${rig.folder}/nng_pipeline`;
  const source = fileURLToPath(new URL("nng_pipeline.c", import.meta.url));
  await mustRun("cc", ["-O2", "-o", program, source, "-lnng"]).catch((cause) => {
    throw new Error("This part needs a C compiler and Debian's libnng-dev", { cause });
  });
  await rig.lux9("server", "add", "queue", "--at", "/queue");
  await using tree = await Tree.dial(rig.address);
  await ours(tree, "/queue/warm-up");
  const lux9: Figures[] = [];
  const nng: Figures[] = [];
  for (let round = 0; round < rounds; round++) {
    lux9.push(await ours(tree, `/queue/${round}`));
    const printed = await mustRun(program, [rig.folder, `${COUNT}`, `${MESSAGE.length}`]);
    const [perSecond, latencyUs] = printed.split(" ").map(Number);
    nng.push({ perSecond, latencyUs });
  }
  const row = (what: string, figure: keyof Figures, unit: string) => {
    const text = (all: Figures[]) =>
      `${Math.round(median(all.map((one) => one[figure]))).toLocaleString("en")}${unit}`;
    return { what, lux9: text(lux9), beside: `NNG push/pull, no disk or broker: ${text(nng)}` };
  };
  return [
    row(
      `queue: 128-byte messages, each synced and acknowledged, ${CLIENTS} writers and readers`,
      "perSecond",
      "/s",
    ),
    row("queue: from one write to its reader", "latencyUs", " µs"),
  ];
}

async function ours(tree: Tree, queue: string): Promise<Figures> {
  await tree.mkdir(queue);
  const throughputMs = await pass(tree, queue, CLIENTS, COUNT / CLIENTS, false);
  const count = COUNT / 8;
  return {
    perSecond: COUNT / throughputMs * 1000,
    latencyUs: await pass(tree, queue, 1, count, true) / count * 1000,
  };
}

/** The milliseconds in which each pair of clients passes `count` messages. */
async function pass(
  tree: Tree,
  queue: string,
  pairs: number,
  count: number,
  isInStep: boolean,
): Promise<number> {
  await using files = new AsyncDisposableStack();
  const open = async (name: string, flags: number) => files.use(await tree.open(`${queue}/${name}`, flags));
  const clients: RemoteFile[][] = [];
  while (clients.length < pairs) {
    clients.push([await open("send", O.WRONLY), await open("receive", O.RDONLY)]);
  }
  const repeat = async (action: (i: number) => Promise<unknown>) => {
    for (let i = 0; i < count; i++) await action(i);
  };
  const startMs = performance.now();
  await Promise.all(clients.flatMap(([writer, reader]) => {
    const write = () => writer.write(0, MESSAGE);
    const read = (i: number) => reader.readBytes(i * MESSAGE.length, MESSAGE.length);
    return isInStep ? [repeat((i) => Promise.all([read(i), write()]))] : [repeat(write), repeat(read)];
  }));
  const ms = performance.now() - startMs;
  // Each reader still holds its last message.
  await tree.writeFile(`${queue}/ctl`, "purge");
  return ms;
}
