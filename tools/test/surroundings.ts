/** The state that the suite must leave as it found it: processes, mounts, named network namespaces, temporary files. */

const MARK = "LUX9_TEST_RUN";
/** How long what is ending anyway may take. */
const GRACE_MS = 20_000;

export class Surroundings {
  readonly #run = crypto.randomUUID().slice(0, 8);
  #jobs = 0;

  private constructor(
    /** The jobs' temporary folder. Short: a unix socket's path fits 107 bytes. */
    readonly temporary: string,
    readonly mounts: ReadonlySet<string>,
    readonly namespaces: ReadonlySet<string>,
  ) {}

  static async before(): Promise<Surroundings> {
    const temporary = await Deno.makeTempDir({ prefix: "lux9-test-" });
    // Tests that become another user pass through it.
    await Deno.chmod(temporary, 0o755);
    return new Surroundings(temporary, await mountPoints(), await networkNamespaces());
  }

  forJob(): { mark: { name: string; value: string }; temporary: string } {
    return { mark: { name: MARK, value: `${this.#run}-${this.#jobs++}` }, temporary: this.temporary };
  }

  /** The leftovers, a sentence each. Processes are ended, and mounts in the temporary folder let go. */
  async after(): Promise<string[]> {
    const problems = await endLeftovers(MARK, this.#run);
    for (const mount of added(this.mounts, await mountPoints()).reverse()) {
      // Other programs mount things elsewhere at the same time.
      if (!mount.startsWith(this.temporary + "/")) continue;
      problems.push(`${mount} is still mounted`);
      await new Deno.Command("umount", { args: ["-l", mount], stdout: "null", stderr: "null" }).output();
    }
    for (const name of added(this.namespaces, await networkNamespaces())) {
      // Another run of the suite may make some at the same time: tests/mesh/network.ts names them by the run.
      if (!name.includes(this.#run)) continue;
      problems.push(`the network namespace ${name} still exists`);
    }
    const stillMounted = [...await mountPoints()].some((mount) => mount.startsWith(this.temporary + "/"));
    // Removing would go through the mount, into what it shows.
    if (stillMounted) return problems;
    await Deno.remove(this.temporary, { recursive: true }).catch((thrown) =>
      problems.push(`temporary files are left: ${thrown.message}`)
    );
    return problems;
  }
}

/** Ends the processes with this mark that outlast the grace time, and returns a sentence for each. */
export async function endLeftovers(name: string, value: string): Promise<string[]> {
  const until = Date.now() + GRACE_MS;
  let found = await processesWith(name, value);
  while (found.length > 0 && Date.now() < until) {
    await new Promise((done) => setTimeout(done, 100));
    found = await processesWith(name, value);
  }
  for (const { pid } of found) kill(pid, "SIGKILL");
  return found.map(({ pid, command }) => `process ${pid} still runs: ${command}`);
}

export function kill(pid: number, signal: Deno.Signal): void {
  try {
    Deno.kill(pid, signal);
  } catch {
    // It has ended meanwhile.
  }
}

export interface Process {
  readonly pid: number;
  readonly command: string;
}

/** The processes whose environment, when they started, had the variable with a value that begins so. */
export async function processesWith(name: string, value: string): Promise<Process[]> {
  const wanted = new RegExp(`(?:^|\0)${name}=${value}(?:-|\0|$)`);
  const found: Process[] = [];
  for await (const entry of Deno.readDir("/proc")) {
    const pid = Number(entry.name);
    if (!Number.isInteger(pid) || pid === Deno.pid) continue;
    // A process that has ended, or another user's, has no environment to read.
    const environment = await Deno.readTextFile(`/proc/${pid}/environ`).catch(() => "");
    if (!wanted.test(environment)) continue;
    const command = await Deno.readTextFile(`/proc/${pid}/cmdline`).catch(() => "");
    found.push({ pid, command: command.replaceAll("\0", " ").trim() });
  }
  return found;
}

/** A tick of /proc/PID/stat on Linux, whatever the kernel's own is. */
const TICK_MS = 10;

/** Processor time of processes and of those that they waited for. */
export async function cpuMsOf(processes: readonly Pick<Process, "pid">[]): Promise<number> {
  let ticks = 0;
  for (const { pid } of processes) {
    const stat = await Deno.readTextFile(`/proc/${pid}/stat`).catch(() => "");
    // utime, stime, cutime and cstime: fields 14 to 17. The name, which may have blanks, ends with the last parenthesis.
    const fields = stat.slice(stat.lastIndexOf(")") + 2).split(" ").slice(11, 15);
    ticks += fields.reduce((sum, field) => sum + Number(field), 0);
  }
  return ticks * TICK_MS;
}

async function mountPoints(): Promise<Set<string>> {
  const lines = (await Deno.readTextFile("/proc/self/mountinfo")).trimEnd().split("\n");
  // Spaces and the like are written as octal.
  const plain = (path: string) =>
    path.replace(/\\([0-7]{3})/g, (_, code) => String.fromCharCode(parseInt(code, 8)));
  const points = lines.map((line) => plain(line.split(" ")[4]));
  // Where `ip netns` keeps its names: those are looked at by themselves, and the folder's own mount stays.
  return new Set(points.filter((point) => !point.startsWith("/run/netns")));
}

/** Those that `ip netns` knows. One without a name lives no longer than its processes. */
async function networkNamespaces(): Promise<Set<string>> {
  const names = new Set<string>();
  try {
    for await (const entry of Deno.readDir("/run/netns")) names.add(entry.name);
  } catch (thrown) {
    if (!(thrown instanceof Deno.errors.NotFound)) throw thrown;
  }
  return names;
}

function added(before: ReadonlySet<string>, now: ReadonlySet<string>): string[] {
  return [...now].filter((name) => !before.has(name));
}
