/** Kills and swaps the servers of a real node while clients work on them. */
import { AssertionError } from "node:assert/strict";
import { setTimeout as sleep } from "node:timers/promises";
import { reasonOf, Tree } from "../../9p/mod.ts";
import { askServers } from "../../faces/client/control/mod.ts";
import { Random } from "../fuzz/random.ts";
import { TestNode } from "../support/node.ts";
import { anonymousBytes } from "../support/process.ts";
import { until } from "../support/slowness.ts";
import { type Workload, workloads } from "./workloads.ts";

export interface SoakOptions {
  readonly seed: number;
  readonly kills: number;
  readonly swaps: number;
  readonly onProgress?: (line: string) => void;
}

/** Crashes in a row back off. An orderly restart after so many lets the next come at once. */
const KILLS_IN_A_ROW = 3;
const WORK_GAP_MS = 5;
const WAIT_MS = 60_000;
/** Deno keeps an eventfd and an epoll from its first Worker on, which may be a broker. */
const FIRST_WORKER_DESCRIPTORS = 2;

/** Returns a summary. Throws for a lost write, a client's error that no kill explains, or a leak. */
export async function runSoak(options: SoakOptions): Promise<string> {
  await using stack = new AsyncDisposableStack();
  const folder = await Deno.makeTempDir({ prefix: "lux9-soak-" });
  stack.defer(() => Deno.remove(folder, { recursive: true }));

  const all = Object.entries(workloads(folder));
  const servers = Object.fromEntries(all.map(([name, { entry }]) => [name, { ...entry, at: `/${name}` }]));
  await using node = await TestNode.start({ yaml: JSON.stringify({ servers }) });
  await using tree = await Tree.dial(node.socket);
  const subjects = all.map(([name, workload]) => new Subject(name, workload, tree));
  await Promise.all(subjects.map((subject) => subject.settled()));
  await Promise.all(subjects.map((subject) => subject.rest()));
  const before = {
    descriptors: node.descriptors(),
    processes: childrenOf(node.pid),
    bytes: anonymousBytes(node.pid),
  };

  let isOver = false;
  const working = Promise.all(subjects.map(async (subject) => {
    for (; !isOver; await sleep(WORK_GAP_MS)) await subject.work();
  }));
  try {
    await Promise.race([working, strike(subjects, options)]);
  } catch (cause) {
    throw new Error(`Seed ${options.seed}: ${reasonOf(cause)}\n${node.stderr}`, { cause });
  } finally {
    isOver = true;
  }
  await working;

  for (const subject of subjects) await subject.workload.check(tree);
  await Promise.all(subjects.map((subject) => subject.rest()));
  await until("the node has no more processes than before", () => childrenOf(node.pid) <= before.processes);
  const most = before.descriptors + FIRST_WORKER_DESCRIPTORS;
  await until(`the node has at most ${most} descriptors`, () => node.descriptors() <= most);
  const megabytes = [before.bytes, anonymousBytes(node.pid)].map((bytes) => (bytes / 1e6).toFixed(0));
  return [
    ...subjects.map(({ name, counts }) =>
      `${name}: ${Object.entries(counts).map(([what, n]) => `${n} ${what}`).join(", ")}`
    ),
    `the node: ${before.descriptors} descriptors before, ${node.descriptors()} after; ${
      megabytes.join(" MB before, ")
    } MB after`,
  ].join("\n");
}

async function strike(
  subjects: readonly Subject[],
  { seed, kills, swaps, onProgress }: SoakOptions,
): Promise<void> {
  const random = new Random(seed);
  const durable = subjects.filter(({ workload }) => !workload.isVolatile);
  // In turn, so that a short run reaches every server.
  while (kills + swaps > 0) {
    const isKill = random.below(kills + swaps) < kills;
    const subject = isKill ? durable[--kills % durable.length] : subjects[--swaps % subjects.length];
    await (isKill ? subject.kill() : subject.swap(random.once(3) ? 600 : 0));
    await subject.settled();
    if ((kills + swaps) % 100 === 0) onProgress?.(`${kills} kills and ${swaps} swaps to go`);
  }
}

class Subject {
  readonly counts = { kills: 0, swaps: 0, "calls done": 0, "errors from kills": 0 };
  /** Errors are allowed from a kill on, until a piece of work has succeeded that began after the restart. */
  #kill: "under way" | "over" | undefined;

  constructor(readonly name: string, readonly workload: Workload, readonly tree: Tree) {}

  async work(): Promise<void> {
    const kill = this.#kill;
    try {
      await this.workload.work(this.tree);
      this.counts["calls done"]++;
      if (kill === "over" && this.#kill === "over") this.#kill = undefined;
    } catch (cause) {
      if (cause instanceof AssertionError) throw cause;
      if (!this.#kill) {
        throw new Error(`${this.name} gave an error without a kill: ${reasonOf(cause)}`, { cause });
      }
      this.counts["errors from kills"]++;
    }
  }

  async kill(): Promise<void> {
    const { pid } = await this.#status();
    this.#kill = "under way";
    Deno.kill(pid, "SIGKILL");
    await until(`${this.name} runs again`, async () => {
      const now = await this.#status();
      return now.state === "running" && now.pid !== pid;
    }, WAIT_MS);
    if (++this.counts.kills % KILLS_IN_A_ROW === 0) await askServers(this.tree, ["restart", this.name]);
    this.#kill = "over";
    await until(`${this.name} works again`, () => this.#kill === undefined, WAIT_MS);
  }

  async swap(probation: number): Promise<void> {
    await askServers(this.tree, [
      "swap",
      this.name,
      JSON.stringify({ ...this.workload.next?.(), probation }),
    ]);
    this.counts.swaps++;
  }

  async settled(): Promise<void> {
    await until(`${this.name} runs`, async () => {
      const { state, trouble } = await this.#status();
      if (state === "waiting" && trouble) throw new Error(`${this.name} ${trouble}`);
      return state === "running";
    }, WAIT_MS);
  }

  /** Waits until it has one pool of pages for each of its processes, and nobody holds a page. */
  async rest(): Promise<void> {
    const { spare, exec } = this.workload.entry as { spare?: boolean; exec?: unknown };
    await until(`${this.name} has given back its pages`, async () => {
      const { sparePid, pages } = await this.#status();
      return !spare === !sparePid && pages.pools === (exec ? 0 : spare ? 2 : 1) &&
        pages.heldByNode + pages.heldByServer === 0;
    }, WAIT_MS);
  }

  async #status() {
    return JSON.parse(new TextDecoder().decode(await this.tree.readFile(`/proc/${this.name}/status.json`)));
  }
}

function childrenOf(pid: number): number {
  const lists = [...Deno.readDirSync(`/proc/${pid}/task`)].map(({ name }) => {
    try {
      return Deno.readTextFileSync(`/proc/${pid}/task/${name}/children`);
    } catch {
      // The thread has just ended.
      return "";
    }
  });
  return lists.join(" ").split(" ").filter(Boolean).length;
}
