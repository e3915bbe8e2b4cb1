import { children } from "../../lib/supervisor/mod.ts";
import type { PageCounts } from "../../lib/supervisor/pages/mod.ts";
import { procDetails, procJobs } from "./proc_details.ts";
import type { Services } from "../service/declaration.ts";

/** `/proc/NAME/status.json`, and a row of `lux9 ps`. */
export interface ProcStatus {
  readonly name: string;
  readonly kind: "node" | "service" | "worker" | "process" | "job";
  /** Services and Workers run in the node's process. Null while no instance exists. */
  readonly pid: number | null;
  readonly state: string;
  readonly restarts: number;
  /** Of a process. */
  readonly rssBytes?: number;
  /** Of a Worker, unless it is too busy to answer. Services share the main isolate, so they have no figure. */
  readonly heapBytes?: number;
  readonly lastReason?: string;
  readonly diedAt?: string;
  readonly trouble?: string;
  /** Of a server: where it is mounted, and the digest of its code. */
  readonly at?: string;
  readonly version?: string;
  readonly pages?: PageCounts;
  /** Of a job that runs here. */
  readonly user?: string;
  readonly command?: string;
}

/** The process, its children, its services, then its jobs. A service and its Worker share a name and a row. */
export function procNames(services: Services): string[] {
  const names = services.states().map(({ name }) => name);
  return [...new Set(["node", ...[...children.keys()].sort(), ...names, ...procJobs.keys()])];
}

export async function procStatus(services: Services, name: string): Promise<ProcStatus> {
  const { pid } = Deno;
  if (name === "node") {
    return { name, kind: name, pid, state: "running", restarts: 0, rssBytes: Deno.memoryUsage().rss };
  }
  const job = procJobs.get(name);
  if (job) return { name, kind: "job", restarts: 0, ...job };
  const child = children.get(name);
  if (child === undefined) {
    const state = services.states().find((service) => service.name === name)?.state ?? "stopped";
    return { name, kind: "service", pid, state, restarts: 0 };
  }
  const memory = child.state.phase.name === "running" ? await child.instance?.memory?.() : undefined;
  const { state: { phase, restarts, death }, instance, diedAt, lastError } = child;
  return {
    name,
    kind: instance?.pid === undefined ? "worker" : "process",
    pid: instance ? instance.pid ?? pid : null,
    state: phase.name,
    restarts,
    ...memory,
    ...death && { lastReason: death.reason, diedAt },
    ...lastError && { trouble: lastError },
    ...procDetails.get(child)?.status(),
  };
}
