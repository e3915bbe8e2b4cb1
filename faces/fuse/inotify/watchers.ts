import { Errno, errnoOf } from "../../../os/mod.ts";
import { lineageOf } from "../kernel/caller.ts";
import { visibleWatches } from "./visible_watches.ts";

/** The callers of this long are looked at together. */
const GATHER_MS = 500;
/** Of the threads in one such period, and of the hidden programs that are kept. */
const CALLERS_MAX = 4096;
/** USER_HZ, the unit of a start time in proc_pid_stat(5). */
const TICK_MS = 10;
/** A program needs a while from its start to its first watch. */
const STARTING_MS = 1000;
const OWN_STATS =
  `cat /proc/uptime; find /proc/[0-9]* -maxdepth 0 -uid "$1" -printf '%p/stat\\n' | xargs -r cat`;

/**
 * Finds out which files of a mount programs may watch. Linux hides the watches of a process that is not dumpable, such as one with
 * a file capability, also from its own user: proc_pid(5). So a hidden program that uses the mount counts as watching all of it.
 */
export class Watchers {
  readonly #madeAtMs = performance.now();
  readonly #callers = new Set<number>();
  readonly #hidden = new Set<number>();
  #lastCaller = 0;

  /** `device` is the mount's `major:minor`. `known` gives the numbers of all inodes that the kernel has. */
  constructor(readonly device: string, readonly known: () => Iterable<number>) {}

  /** Call it with the thread of each request. */
  heardFrom(tid: number): void {
    if (tid === this.#lastCaller || this.#callers.size >= CALLERS_MAX) return;
    this.#lastCaller = tid;
    if (this.#callers.size === 0) setTimeout(() => this.#sortCallers(), GATHER_MS).unref();
    this.#callers.add(tid);
  }

  /**
   * The numbers of the inodes that may be watched. A watch on a file that the kernel has cached sends no request, so a hidden
   * program also counts if it has started since `cachedSinceMs`, by `performance.now()`.
   */
  async inodes(cachedSinceMs = Infinity): Promise<Set<number>> {
    const [numbers, started] = await Promise.all([
      visibleWatches(this.device),
      hiddenSince(cachedSinceMs - STARTING_MS),
      this.#sortCallers(),
    ]);
    for (const pid of started) this.#add(pid);
    await this.#forgetEnded();
    if (this.#hidden.size > 0) { for (const number of this.known()) numbers.add(number); }
    return numbers;
  }

  /** Whether any program may watch. The kernel caches this node's own files for long, so each hidden program counts that is younger than the mount. */
  async mayExist(): Promise<boolean> {
    return (await this.inodes()).size > 0 || (await hiddenSince(this.#madeAtMs)).length > 0;
  }

  async #sortCallers(): Promise<void> {
    const callers = [...this.#callers];
    this.#callers.clear();
    this.#lastCaller = 0;
    const hidden = await hiddenAmong(callers);
    if (hidden.length > 0) await this.#forgetEnded();
    for (const tid of hidden) this.#add(lineageOf(tid)[0]);
  }

  #add(pid: number): void {
    if (this.#hidden.size < CALLERS_MAX) this.#hidden.add(pid);
  }

  async #forgetEnded(): Promise<void> {
    await Promise.all(
      Array.from(this.#hidden, async (pid) => await isHidden(pid) || this.#hidden.delete(pid)),
    );
  }
}

/** This user's hidden processes that have started since that time. */
async function hiddenSince(sinceMs: number): Promise<number[]> {
  const ageMsMax = performance.now() - sinceMs;
  if (ageMsMax < 0) return [];
  const { stdout } = await new Deno.Command("/bin/sh", {
    args: ["-c", OWN_STATS, "sh", `${Deno.uid()}`],
    stdin: "null",
    stderr: "null",
  }).output();
  const text = new TextDecoder().decode(stdout);
  const uptimeMs = parseFloat(text) * 1000;
  // The start time is the 22nd field.
  const young = text.matchAll(/^(\d+) \(.*\) (?:\S+ ){19}(\d+) /gm)
    .filter(([, , ticks]) => uptimeMs - Number(ticks) * TICK_MS <= ageMsMax);
  return await hiddenAmong(Array.from(young, ([, pid]) => Number(pid)));
}

async function hiddenAmong(pids: readonly number[]): Promise<number[]> {
  const answers = await Promise.all(pids.map(isHidden));
  return pids.filter((_, i) => answers[i]);
}

/** This link needs the same right as the descriptors. It is read in another thread, since that may wait for an execve(2) in the mount. */
function isHidden(pid: number): Promise<boolean> {
  return Deno.readLink(`/proc/${pid}/root`).then(() => false, (thrown) => errnoOf(thrown) === Errno.EACCES);
}
