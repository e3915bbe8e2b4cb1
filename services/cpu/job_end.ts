import { Errno, errnoOf, Tree } from "../../9p/mod.ts";
import { pause } from "../../lib/async/pause.ts";
import type { Key } from "../../mesh/membership/mod.ts";
import { backOffMs } from "../../os/mod.ts";
import type { CpuHost } from "./cpu_host.ts";
import { ownClient } from "../../node/service/own_client.ts";

const RETRY = { firstMs: 200, lastMs: 10_000 };
const WAIT_BYTES_MAX = 16 * 1024;

/**
 * Resolves when a job has ended or is unknown to its node, when that node has left the mesh, or when the signal aborts. It waits
 * through any time in which the node is away.
 */
export async function jobEnd(host: CpuHost, key: Key, job: number, signal: AbortSignal): Promise<void> {
  await using client = await ownClient(host.node, "cpu", host.node.users.owner);
  const tree = await Tree.attach(client);
  for (let attempts = 1; !signal.aborted; attempts++) {
    const kept = host.mesh()?.kept;
    const member = kept?.members.find((one) => one.key === key);
    if (member === undefined) return;
    if (await hasEnded(tree, key === kept!.key ? "" : `/n/${member.name}`, job, signal)) return;
    await pause(backOffMs(RETRY, attempts), signal);
  }
}

async function hasEnded(tree: Tree, root: string, job: number, signal: AbortSignal): Promise<boolean> {
  // Just after a start, the other node's tree is not mounted yet.
  if (!await tree.stat(`${root}/`).catch(() => undefined)) return false;
  try {
    return "code" in JSON.parse(await tree.readText(`${root}/cpu/${job}/wait`, WAIT_BYTES_MAX, signal));
  } catch (thrown) {
    return errnoOf(thrown) === Errno.ENOENT || errnoOf(thrown) === Errno.EACCES;
  }
}
