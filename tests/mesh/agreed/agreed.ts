/** Locks and jobs on five nodes, of which three vote. */
import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import { slowness, until, within } from "../../support/slowness.ts";
import { Lab, type LabNode } from "../lab.ts";
import type { MeshCase } from "../mesh_case.ts";
import { LAUNCHER } from "../../../os/mod.ts";

export const FIVE = ["alpha", "beta", "gamma", "delta", "epsilon"];
const WAIT_MS = 60_000;
const NOT_HELD = 75;

/** Makes the nodes one mesh, whose first three vote. */
export async function formVoters(lab: Lab): Promise<void> {
  const [first, ...others] = lab.nodes;
  await first.run("mesh", "init", "lab", "--name", first.name);
  const line = (await first.run("invite", "--uses", "100")).trim();
  for (const other of others) await other.run("join", line, "--name", other.name);
  await lab.allMeet();
  await first.run("mesh", "voters", "add", others[0].name, others[1].name);
}

/** Commands whose scripts write `FENCE PID` to a file named after their lock or job, each time they `say`. */
class Commands {
  /** For a holder that is going to fail. */
  readonly ttl = ["--ttl", `${Math.ceil(Math.min(4 * slowness(), 15))}s`];

  constructor(readonly lab: Lab) {}

  /** They run on their node's host, so that they go with the network. */
  start(node: LabNode, [verb, name, ...options]: string[], script: string) {
    const [program, ...before] = this.lab.network.on(node.host);
    const text = `say() { echo "$LUX9_FENCE $$" >>${name}.log; }; ${script}`;
    const child = new Deno.Command(program, {
      args: [
        ...before,
        LAUNCHER,
        verb,
        name,
        "--home",
        node.home,
        ...options,
        "--",
        "sh",
        "-c",
        text,
        LAUNCHER,
        node.home,
      ],
      cwd: this.lab.network.folder,
      stdin: "null",
      stdout: "piped",
      stderr: "piped",
    }).spawn();
    const ended = child.output().then(({ code, stderr }) => ({
      code,
      err: new TextDecoder().decode(stderr),
    }));
    return { child, ended };
  }

  lines(name: string): number[][] {
    const path = `${this.lab.network.folder}/${name}.log`;
    const lines = existsSync(path) ? Deno.readTextFileSync(path).split("\n").slice(0, -1) : [];
    return lines.map((line) => line.split(" ").map(Number));
  }

  async started(name: string): Promise<void> {
    await until(`${name} starts`, () => this.lines(name).length > 0, WAIT_MS);
  }

  /** Checks that so many processes had the name, one after the other, each with a higher fence. */
  holders(name: string, count: number): string {
    const turns = this.lines(name).filter(([, pid], at, all) => pid !== all[at - 1]?.[1]).map(([fence]) =>
      fence
    );
    assert.ok(
      turns.length === count && turns.every((fence, at) => at === 0 || fence > turns[at - 1]),
      `${name}: ${turns}`,
    );
    return `fences ${turns.join(", ")}`;
  }
}

/** It does not go by itself, nor at SIGTERM. */
const STUBBORN = "trap '' TERM; while :; do say; sleep 0.1; done";
/** The pid of `lux9`, whose keeper is the script's parent. */
const HOLDER = "$(cut -d' ' -f4 /proc/$PPID/stat)";
const BRIEF = "say; sleep 0.3; say";
const FENCED_PUT =
  'echo $LUX9_FENCE | "$0" put --home "$1" --fence "$LUX9_LOCK:$LUX9_FENCE" - /agreed/fenced';

async function race(commands: Commands): Promise<string> {
  for (const verb of ["lock", "once"]) {
    const all = commands.lab.nodes.map((node) => commands.start(node, [verb, verb], BRIEF).ended);
    for (const { code, err } of await Promise.all(all)) assert.equal(code, 0, err);
  }
  return `5 at once: the lock goes round (${commands.holders("lock", 5)}), the job starts once (${
    commands.holders("once", 1)
  })`;
}

async function killed(commands: Commands): Promise<string> {
  const [alpha, beta, gamma, delta] = commands.lab.nodes;
  const holder = commands.start(alpha, ["lock", "killed", ...commands.ttl], STUBBORN);
  const job = commands.start(alpha, ["once", "lost", ...commands.ttl], STUBBORN);
  await Promise.all([commands.started("killed"), commands.started("lost")]);
  job.child.kill("SIGKILL");
  await alpha.stop("SIGKILL");
  // Its output ends only when the job has died too.
  await job.ended;
  await commands.start(delta, ["lock", "killed"], BRIEF).ended;
  assert.equal((await holder.ended).code, NOT_HELD);
  await until(
    "the job is lost",
    async () => /was lost/.test((await commands.start(beta, ["once", "lost"], BRIEF).ended).err),
    WAIT_MS,
  );
  commands.holders("lost", 1);
  await alpha.start();
  await commands.lab.allMeet(WAIT_MS);
  await Promise.all(
    [alpha, gamma].map((node) => commands.start(node, ["once", "lost", "--retry"], BRIEF).ended),
  );
  return `kill -9 of a voter with both: no overlap (${commands.holders("killed", 2)}); ` +
    `the job is lost, and one of two --retry starts it (${commands.holders("lost", 2)})`;
}

async function partition(commands: Commands): Promise<string> {
  const { lab, lab: { nodes: [, beta, gamma, delta, epsilon] } } = commands;
  const holder = commands.start(beta, ["lock", "cut", ...commands.ttl], STUBBORN);
  await commands.started("cut");
  await lab.network.cut(["beta", "delta"], ["alpha", "gamma", "epsilon"]);
  const waiter = commands.start(delta, ["lock", "patient"], BRIEF);
  const [minority, put, impatient, hasty] = await Promise.all([
    commands.start(delta, ["once", "split"], BRIEF).ended,
    delta.try("put", "--final", "/dev/null", "/agreed/stands"),
    // Long enough for the node's own limit of 10 s to come first.
    commands.start(delta, ["lock", "patient", "--wait", `${Math.ceil(10 + 2 * slowness())}s`], BRIEF).ended,
    commands.start(delta, ["lock", "hasty", "--wait", "1s"], BRIEF).ended,
    commands.start(epsilon, ["once", "split"], BRIEF).ended,
    commands.start(gamma, ["lock", "cut"], BRIEF).ended,
  ]);
  assert.match(minority.err, /withdrawn.*ETIMEDOUT/);
  assert.match(`${impatient.code} ${impatient.err}`, /^75 .*voters out of reach/);
  assert.match(`${hasty.code} ${hasty.err}`, /^75 .*No answer .* within 3 s/);
  assert.match(put.err, /The change stands.*ETIMEDOUT/);
  assert.equal((await holder.ended).code, NOT_HELD);
  await lab.network.heal();
  await lab.allMeet(WAIT_MS);
  assert.match((await commands.start(delta, ["once", "split"], BRIEF).ended).err, /started on epsilon/);
  await gamma.run("cat", "--final", "/agreed/stands");
  const waited = await waiter.ended;
  assert.match(`${waited.code} ${waited.err}`, /^0 .*Still waiting/);
  commands.holders("patient", 1);
  return `partition 2|3: no overlap (${commands.holders("cut", 2)}); ` +
    `ETIMEDOUT in the minority, one start (${commands.holders("split", 1)})`;
}

async function paused(commands: Commands): Promise<string> {
  const [alpha, , gamma, delta] = commands.lab.nodes;
  const holder = commands.start(
    delta,
    ["lock", "paused", ...commands.ttl],
    `say; kill -STOP ${HOLDER} $PPID $$; ${FENCED_PUT}; touch woke`,
  );
  const job = commands.start(delta, ["once", "asleep", ...commands.ttl], `say; kill -STOP ${HOLDER}`);
  await Promise.all([commands.started("paused"), commands.started("asleep")]);
  const next = await commands.start(gamma, ["lock", "paused"], `say; ${FENCED_PUT}`).ended;
  assert.equal(next.code, 0, next.err);
  await commands.start(gamma, ["once", "asleep"], BRIEF).ended;
  const [[, pid], [fence]] = commands.lines("paused");
  const keeper = Number(Deno.readTextFileSync(`/proc/${pid}/stat`).split(" ")[3]);
  Deno.kill(pid, "SIGCONT");
  await until("the old holder writes", () => existsSync(`${commands.lab.network.folder}/woke`), WAIT_MS);
  Deno.kill(keeper, "SIGCONT");
  for (const { child } of [holder, job]) child.kill("SIGCONT");
  const [{ code, err }] = await Promise.all([holder.ended, job.ended]);
  assert.match(`${code} ${err}`, /^75 .*does not hold lock paused \(ESTALE\)/);
  assert.equal(await alpha.run("cat", "--final", "/agreed/fenced"), `${fence}\n`);
  return `SIGSTOP: the lock moves on (${
    commands.holders("paused", 2)
  }), the old holder's write gets ESTALE; ` +
    `one start (${commands.holders("asleep", 1)})`;
}

export const AGREED: readonly MeshCase[] = [{
  name:
    "agreed: a lock and a job under kill -9, a partition and SIGSTOP have one holder a fence, and one start",
  async run({ tell }) {
    await using lab = await Lab.start(FIVE);
    await formVoters(lab);
    for (const fault of [race, killed, partition, paused]) {
      tell(await within(3 * WAIT_MS, fault(new Commands(lab))) ?? assert.fail(`${fault.name} does not end`));
    }
  },
}];
