import { parseSize } from "../../lib/amounts.ts";
import { c } from "../../os/libc/mod.ts";
import {
  Cgroup,
  Launch,
  type Limits,
  RLIMIT,
  Steps,
  threadsOfOthersMax,
  words,
} from "../../lib/supervisor/confine/for_sandbox.ts";
import { CLONE_NEWUSER } from "./filter.ts";

/** Bubblewrap's two processes, which do not count for the user's limit. */
const OWN_PROCESSES = 2;
const WATCH_MS = 250;
const NICE_MAX = 19;

/** Holds all processes of a sandbox to its limits: by a cgroup, or else by RLIMIT_NPROC and by looking at them. */
export class SandboxLimits {
  readonly #limits: Limits;
  readonly #cgroup: Cgroup | undefined;
  /** The limits that no cgroup enforces. */
  readonly #rest: Limits;
  #reached: "memory" | "processes" | undefined;
  #timer: ReturnType<typeof setTimeout> | undefined;
  #looking = Promise.resolve();
  #isOver = false;
  #isRlimitExact = false;

  static async around(pid: number, name: string, limits: Limits): Promise<SandboxLimits> {
    if (Object.values(limits).every((limit) => limit === undefined)) {
      return new SandboxLimits(limits, undefined);
    }
    const processes = limits.processes && limits.processes + OWN_PROCESSES;
    return new SandboxLimits(limits, await Cgroup.around(pid, name, { ...limits, processes }));
  }

  private constructor(limits: Limits, cgroup: Cgroup | undefined) {
    this.#limits = limits;
    this.#cgroup = cgroup;
    this.#rest = { ...limits };
    for (const limit of cgroup?.enforced ?? []) delete this.#rest[limit];
  }

  /** For the launcher in its new user namespace. */
  async addSteps(steps: Steps): Promise<void> {
    const { processes, cpu } = this.#rest;
    if (processes !== undefined) {
      const now = new BigUint64Array(2);
      c.getrlimit(RLIMIT.NPROC, now);
      // The kernel does not hold root to RLIMIT_NPROC.
      this.#isRlimitExact = Deno.uid() !== 0 && await countsThreadsPerNamespace();
      const others = this.#isRlimitExact ? 0 : await threadsOfOthersMax();
      const most = Math.min(processes + OWN_PROCESSES + others, Number(now[0]));
      steps.add("Limit processes", "prlimit64", 0, RLIMIT.NPROC, words(8, most, most), 0);
    }
    if (cpu !== undefined) steps.add("Lower the priority", "setpriority", 0, 0, NICE_MAX);
  }

  /** Calls `kill` when the processes in the folder `proc` exceed a limit that the kernel does not enforce. */
  watch(proc: string, kill: () => void): void {
    const { memory, processes } = this.#rest;
    if (this.#isOver || memory === undefined && (processes === undefined || this.#isRlimitExact)) return;
    const look = async () => {
      const { bytes, threads } = await usageIn(proc);
      if (memory !== undefined && bytes > parseSize(memory)) this.#reached = "memory";
      else if (processes !== undefined && threads > processes) this.#reached = "processes";
      else return this.watch(proc, kill);
      kill();
    };
    this.#timer = setTimeout(() => this.#looking = look(), WATCH_MS);
  }

  /** Call it when all processes have ended. Names the limit that they have reached, if one is known. */
  async end(): Promise<string | undefined> {
    this.#isOver = true;
    clearTimeout(this.#timer);
    await this.#looking;
    const reached = this.#reached ?? await this.#cgroup?.limitReached();
    await this.#cgroup?.remove();
    return reached && `The command reached its limit on ${reached} (${this.#limits[reached]})`;
  }
}

/**
 * Since Linux 5.14, RLIMIT_NPROC counts only the threads in a user namespace. Before, it counts all of the user's, and a small limit
 * would stop bubblewrap itself. So a launcher tries to start a second thread under a limit of two.
 */
async function countsThreadsPerNamespace(): Promise<boolean> {
  const CLONE_VM_SIGHAND_THREAD = 0x10900;
  const steps = new Steps();
  steps.add("Make a user namespace", "unshare", CLONE_NEWUSER);
  steps.add("Limit processes", "prlimit64", 0, RLIMIT.NPROC, words(8, 2, 2), 0);
  steps.add("Start a thread", "clone", CLONE_VM_SIGHAND_THREAD);
  steps.add("Exit", "exit_group", 0);
  using launch = await Launch.start(new Map());
  launch.send(steps);
  const end = await launch.exited;
  return "code" in end && end.code === 0;
}

/** Without the first process, which is bubblewrap's. */
async function usageIn(proc: string): Promise<{ bytes: number; threads: number }> {
  const usage = { bytes: 0, threads: 0 };
  for (const { name } of await Array.fromAsync(Deno.readDir(proc)).catch(() => [])) {
    if (!/^\d+$/.test(name) || name === "1") continue;
    const status = await Deno.readTextFile(`${proc}/${name}/status`).catch(() => "");
    const field = (name: string) => Number(new RegExp(`^${name}:\\s+(\\d+)`, "m").exec(status)?.[1] ?? 0);
    usage.bytes += (field("RssAnon") + field("VmSwap")) * 1024;
    usage.threads += field("Threads");
  }
  return usage;
}
