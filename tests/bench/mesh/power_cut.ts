/** All nodes of a mesh are killed, and start at once on one machine. */
import { within } from "../../../lib/async/pause.ts";
import type { LabNode } from "../../mesh/lab.ts";
import { median } from "../report.ts";
import { Files } from "../../mesh/files.ts";
import { pause, waitUntil } from "./subject.ts";

const GIVE_UP_MS = 300_000;
const LOOK_MS = 5000;
/** Six neighbours, and the streams of a comparison or two. */
const CONNECTIONS_MAX = 8;
const TICKS_A_SECOND = 100;

/** Resolves to the seconds until the nodes have few connections, and each answers that it sees all others; else to Infinity. */
export async function powerCut(nodes: readonly LabNode[]): Promise<number> {
  await Promise.all(nodes.map((node) => node.stop("SIGKILL")));
  const began = performance.now();
  const seconds = () => Math.round((performance.now() - began) / 1000);
  await Promise.all(nodes.map((node) => node.start([], { startMs: GIVE_UP_MS })));
  while (seconds() * 1000 < GIVE_UP_MS) {
    const [connections, cpuMs] = [connectionsOf, cpuMsOf].map((of) => median(nodes.map(of)));
    console.error(`${seconds()} s: a node has ${connections} connections, and has used ${cpuMs} ms`);
    if (connections <= CONNECTIONS_MAX && await allSeeAll(nodes)) return seconds();
    await pause(LOOK_MS);
  }
  return Infinity;
}

/** Gives each node all that the first has, one at a time: the state of a mesh that has been running. */
export async function catchUpInTurn([first, ...others]: readonly LabNode[]): Promise<void> {
  using source = await Files.of(first);
  await source.write("caught-up", "yes");
  for (const node of others) {
    if (!node.isRunning) await node.start();
    using files = await Files.of(node);
    await waitUntil(`${node.name} has caught up`, () => files.client.has(files.top, "caught-up"), 200);
    await node.stop();
  }
}

/** `/mesh/status` would dial each member. */
async function allSeeAll(nodes: readonly LabNode[]): Promise<boolean> {
  for (const { name: own, node } of nodes) {
    const seesAll = node.asOwner(async (client) => {
      const states = nodes.filter(({ name }) => name !== own).map(({ name }) =>
        client.get(client.root, "mesh", "peers", name, "state.json")
      );
      return (await Promise.all(states)).every((text) => JSON.parse(text).way !== "away");
    });
    if (!await within(LOOK_MS, seesAll.catch(() => false))) return false;
  }
  return true;
}

/** The node is alone on its host, so these are its own. The ninth counter is CurrEstab; `net/tcp` is slow to read. */
export function connectionsOf({ node }: LabNode): number {
  return Number(/^Tcp:(?: -?\d+){8} (\d+)/m.exec(Deno.readTextFileSync(`/proc/${node.pid}/net/snmp`))![1]);
}

export function cpuMsOf({ node }: LabNode): number {
  const text = Deno.readTextFileSync(`/proc/${node.pid}/stat`);
  const fields = text.slice(text.lastIndexOf(")") + 2).split(" ");
  return (Number(fields[11]) + Number(fields[12])) * 1000 / TICKS_A_SECOND;
}
