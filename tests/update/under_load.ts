/** Clients that keep writing through mounts while their nodes update. */
import { pause } from "../../lib/async/pause.ts";
import type { Lab, LabNode } from "../mesh/lab.ts";
import { ok } from "../support/lux9_command.ts";
import { until } from "../support/slowness.ts";
import { dial } from "./updates.ts";

const WRITE_PAUSE_MS = 100;
const SYNC_EVERY = 30;

/** Runs `work` with a client on each node, and checks that the first node has all their lines. Returns their longest waits. */
export async function underLoad(lab: Lab, work: () => Promise<void>): Promise<string> {
  const clients: Awaited<ReturnType<typeof startClient>>[] = [];
  try {
    for (const node of lab.nodes) clients.push(await startClient(node));
    await work();
  } finally {
    for (const client of clients) client.isStopped = true;
    await Promise.allSettled(clients.map(({ done }) => done));
  }
  await Promise.all(clients.map(({ done }) => done));
  await using tree = await dial(lab.nodes[0].home);
  for (const { path, text } of clients) {
    await until(`every line of ${path} arrives`, async () => await tree.readText(path) === text, 30_000);
  }
  const waits = clients.map(({ longestMs }) => longestMs.toFixed(0));
  return `the longest wait of each node's client: ${waits.join(", ")} ms`;
}

/** Appends numbered lines to one open file until it is stopped. Any error ends the test. */
async function startClient(node: LabNode) {
  const folder = await Deno.makeTempDir({ dir: node.lab.network.folder });
  const path = `/data/${node.name}-${folder.split("/").at(-1)}.log`;
  await ok("mount", "--home", node.home, "--with", "fuse", "--wait", "300", folder);
  const file = await Deno.open(`${folder}${path}`, { create: true, append: true });
  const client = { path, text: "", longestMs: 0, isStopped: false, done: Promise.resolve() };
  client.done = (async () => {
    try {
      for (let count = 1; !client.isStopped; count++) {
        const line = `${count}\n`;
        const beganMs = performance.now();
        await file.write(new TextEncoder().encode(line));
        client.text += line;
        if (count % SYNC_EVERY === 0) await file.sync();
        client.longestMs = Math.max(client.longestMs, performance.now() - beganMs);
        await pause(WRITE_PAUSE_MS);
      }
    } finally {
      file.close();
      await ok("umount", folder);
    }
  })();
  client.done.catch(() => {});
  return client;
}
