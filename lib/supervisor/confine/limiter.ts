import { parseSize } from "../../amounts.ts";
import { c } from "../../../os/libc/mod.ts";
import { Cgroup } from "./cgroup.ts";
import type { Fence } from "./fences.ts";
import type { Launch } from "./launch.ts";
import { type Steps, words } from "./launcher.ts";
import type { Limits } from "./schema.ts";

export const RLIMIT = { DATA: 2, NPROC: 6 } as const;
/** RLIMIT_DATA counts memory that is mapped and never touched: V8 has 570 MB of it, and each thread its stack. */
const UNTOUCHED_BYTES = 768 * 2 ** 20;
/** RLIMIT_NPROC counts all threads of the user, whose other programs may start more. */
const OTHER_THREADS = 1024;
const WATCH_MS = 500;
const NICE_MAX = 19;

/** Holds one process to its limits: by a cgroup, or else by rlimits far above them and by looking at it twice a second. */
export class Limiter {
  readonly #launch: Launch;
  readonly #limits: Limits;
  readonly #cgroup: Cgroup | undefined;
  /** The limits that no cgroup enforces. */
  readonly #rest: Limits;
  #timer: ReturnType<typeof setInterval> | undefined;
  #killedFor: "memory" | "processes" | undefined;

  static async around(launch: Launch, name: string, limits: Limits): Promise<Limiter> {
    // When the machine runs out of memory, the kernel is to kill a server before the node.
    await Deno.writeTextFile(`/proc/${launch.pid}/oom_score_adj`, "500").catch(() => {});
    const hasLimits = Object.values(limits).some((limit) => limit !== undefined);
    return new Limiter(launch, limits, hasLimits ? await Cgroup.around(launch.pid, name, limits) : undefined);
  }

  private constructor(launch: Launch, limits: Limits, cgroup: Cgroup | undefined) {
    this.#launch = launch;
    this.#limits = limits;
    this.#cgroup = cgroup;
    this.#rest = { ...limits };
    for (const limit of cgroup?.enforced ?? []) delete this.#rest[limit];
  }

  async addSteps(steps: Steps): Promise<void> {
    const { memory, processes, cpu } = this.#rest;
    const lower = (purpose: string, resource: number, value: number) => {
      const now = new BigUint64Array(2);
      c.getrlimit(resource, now);
      const lowest = Math.min(value, Number(now[0]));
      steps.add(purpose, "prlimit64", 0, resource, words(8, lowest, lowest), 0);
    };
    if (memory !== undefined) lower("Limit memory", RLIMIT.DATA, parseSize(memory) + UNTOUCHED_BYTES);
    if (processes !== undefined) {
      lower("Limit processes", RLIMIT.NPROC, await threadsOfOthersMax() + processes);
    }
    if (cpu !== undefined) steps.add("Lower the priority", "setpriority", 0, 0, NICE_MAX);
  }

  /** Watches the process until it has ended, cleans up, and says why it ended. */
  async reasonOfEnd(): Promise<string> {
    if (this.#rest.memory !== undefined || this.#rest.processes !== undefined) {
      this.#timer = setInterval(() => this.#look(), WATCH_MS);
    }
    const end = await this.#launch.exited;
    clearInterval(this.#timer);
    const reached = this.#killedFor ?? await this.#cgroup?.limitReached();
    await this.#cgroup?.remove();
    const how = "code" in end ? `exited with code ${end.code}` : `killed by ${end.signal}`;
    if (reached !== undefined) return `${how}: it reached its limit on ${reached} (${this.#limits[reached]})`;
    // A process that an rlimit refuses memory ends as it likes, so the cause is not known.
    const hasFailed = "code" in end ? end.code !== 0 : !["SIGKILL", "SIGTERM"].includes(end.signal);
    return hasFailed && this.#rest.memory !== undefined
      ? `${how}; its limit on memory is ${this.#rest.memory}`
      : how;
  }

  get fences(): Record<string, Fence> {
    const { memory, processes, cpu } = this.#limits;
    const fence = (limit: keyof Limits, exact: string, by: string[], otherwise: string): Fence =>
      this.#limits[limit] === undefined
        ? { holds: "no", by: [], detail: "no limit is set" }
        : this.#rest[limit] === undefined
        ? { holds: "yes", by: ["cgroup"], detail: exact }
        : { holds: "partly", by, detail: `${otherwise}; no cgroup is delegated` };
    return {
      memory: fence("memory", `at most ${memory}`, ["rlimit", "node"], `killed when seen above ${memory}`),
      processes: fence(
        "processes",
        `at most ${processes} threads`,
        // The kernel does not hold root to RLIMIT_NPROC.
        c.geteuid() === 0 ? ["node"] : ["rlimit", "node"],
        `killed when seen with more than ${processes} threads`,
      ),
      cpu: fence("cpu", `at most ${cpu}% of a core`, ["nice"], "lowest priority, but no bound"),
    };
  }

  async #look(): Promise<void> {
    const status = await statusOf(this.#launch.pid);
    const { memory, processes } = this.#rest;
    const kib = status("RssAnon") + status("VmSwap");
    if (memory !== undefined && kib * 1024 > parseSize(memory)) this.#killedFor = "memory";
    else if (processes !== undefined && status("Threads") > processes) this.#killedFor = "processes";
    else return;
    this.#launch.signal("SIGKILL");
  }
}

/** The room that RLIMIT_NPROC must leave for the user's other programs. */
export async function threadsOfOthersMax(): Promise<number> {
  return Number(/\/(\d+)/.exec(await Deno.readTextFile("/proc/loadavg"))![1]) + OTHER_THREADS;
}

/** The numbers in /proc/PID/status by their names; 0 once the process has ended. */
export async function statusOf(pid: number): Promise<(field: string) => number> {
  const text = await Deno.readTextFile(`/proc/${pid}/status`).catch(() => "");
  return (field) => Number(new RegExp(`^${field}:\\s+(\\d+)`, "m").exec(text)?.[1] ?? 0);
}
