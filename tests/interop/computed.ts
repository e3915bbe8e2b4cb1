/** Runs the flows of computed files on a node of its own, with data made for it. */
import { mountedAt } from "../../servers/host/mounts/mount_table.ts";
import { mustRun } from "./command.ts";
import { type DataSize, writeData } from "./flows/computed_data.ts";
import { flowsHere, flowsInGuest, type FlowsResult, SHORT } from "./flows/flows.ts";
import { mountOwn } from "./fuse/rig.ts";
import type { Version } from "./guest/mod.ts";
import { oneMount } from "./mounts.ts";
import { mountFuse } from "./ninepfuse.ts";
import { startNode, type TestServer } from "./server.ts";
import { LAUNCHER } from "../../os/mod.ts";
import { eventually } from "../support/slowness.ts";

export interface ComputedRun {
  size: DataSize;
  /** What is in `/data`, a folder of this machine unless it is a volume. */
  volumeAt?: "/data";
  /** The name of one flow, to run it alone. */
  only?: string;
  timeoutMs: number;
  onLine?: (line: string) => void;
}

/** Who serves the mount: plan9port, the daemon, or the node. */
export type ComputedWay = "9pfuse" | "fuse" | "in-process";

const DATA = "computed";
const PUT_MS_MAX = 300_000;

export async function computedHere(
  { size, volumeAt, ...request }: ComputedRun,
  way: ComputedWay = "9pfuse",
): Promise<FlowsResult> {
  await using stack = new AsyncDisposableStack();
  const own = way === "in-process" ? stack.adopt(await Deno.makeTempDir(), Deno.remove) : undefined;
  const flags = own ? ["--mount", own, "--in-process"] : [];
  const server = stack.use(await startNode({ users: "trust", computes: true, volumeAt, flags }));
  await putData(server, size);
  if (own) await eventually(() => mountedAt(own) !== undefined, "it is mounted");
  const root = own ??
    stack.use(await (way === "fuse" ? mountOwn(`unix!${server.socket}`, []) : mountFuse(server.address)))
      .directory;
  return await flowsHere({
    ...request,
    way: way === "9pfuse" ? way : "fuse",
    size: SHORT,
    root,
    folder: `${root}${server.folder}`,
    computed: { data: `${server.folder}/${DATA}` },
  });
}

/** In the guest, without a cache. */
export async function computedInGuest(
  { size, version, volumeAt, ...request }: ComputedRun & { version: Version },
): Promise<FlowsResult> {
  await using server = await startNode({ users: "trust", computes: true, volumeAt });
  await putData(server, size);
  return await flowsInGuest({
    ...request,
    way: version,
    size: SHORT,
    mounts: [oneMount(server, version)],
    folder: server.folder,
    computed: { data: `${server.folder}/${DATA}` },
  });
}

async function putData({ hostFolder, socket, folder }: TestServer, size: DataSize): Promise<void> {
  if (hostFolder !== undefined) return await writeData(`${hostFolder}/${DATA}`, size);
  const made = await Deno.makeTempDir({ prefix: "lux9-computed-" });
  try {
    await writeData(`${made}/${DATA}`, size);
    const words = ["put", "--addr", `unix!${socket}`, "-r", `${made}/${DATA}`, folder];
    await mustRun(LAUNCHER, words, { timeoutMs: PUT_MS_MAX });
  } finally {
    await Deno.remove(made, { recursive: true });
  }
}
